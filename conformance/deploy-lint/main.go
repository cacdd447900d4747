// Command deploy-lint validates a file of deploy/ with the libraries of the tool that reads it. It needs no daemon.
//
//	deploy-lint dockerfile|compose|kubernetes FILE
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/moby/buildkit/frontend/dockerfile/instructions"
	"github.com/moby/buildkit/frontend/dockerfile/linter"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/yaml"
)

var checks = map[string]func(*os.File) error{
	"dockerfile": checkDockerfile,
	"compose":    checkCompose,
	"kubernetes": checkKubernetes,
}

func main() {
	if len(os.Args) != 3 || checks[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: deploy-lint dockerfile|compose|kubernetes FILE")
		os.Exit(2)
	}
	file, err := os.Open(os.Args[2])
	if err == nil {
		err = checks[os.Args[1]](file)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// checkDockerfile parses every instruction as BuildKit does, and treats the parser's lint warnings as errors.
func checkDockerfile(file *os.File) error {
	parsed, err := parser.Parse(file)
	if err != nil {
		return err
	}
	var problems []error
	for _, warning := range parsed.Warnings {
		problems = append(problems, errors.New(warning.Short))
	}
	warn := func(rule, _, _, message string, _ []parser.Range) {
		problems = append(problems, fmt.Errorf("%s: %s", rule, message))
	}
	_, _, err = instructions.Parse(parsed.AST, linter.New(&linter.Config{Warn: warn}))
	return errors.Join(append(problems, err)...)
}

// checkCompose loads the project as `docker compose config` does, which includes the schema and consistency checks.
func checkCompose(file *os.File) error {
	options, err := cli.NewProjectOptions([]string{file.Name()})
	if err == nil {
		_, err = options.LoadProject(context.Background())
	}
	return err
}

// checkKubernetes decodes every document strictly: an unknown kind, an unknown or repeated field and a wrong type fail.
func checkKubernetes(file *os.File) error {
	scheme := runtime.NewScheme()
	if err := errors.Join(apps.AddToScheme(scheme), core.AddToScheme(scheme), policy.AddToScheme(scheme)); err != nil {
		return err
	}
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	documents := yaml.NewYAMLReader(bufio.NewReader(file))
	for {
		document, err := documents.Read()
		if err == nil {
			_, _, err = decoder.Decode(document, nil, nil)
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}
