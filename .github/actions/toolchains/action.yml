name: Toolchains
description: Installs the versions of Node.js, Go, Rust, Python, Java, Maven and GCC that the tests need.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v5
      with:
        node-version: 26
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache-dependency-path: conformance/*/go.sum
    - uses: actions/setup-python@v6
      with:
        # One of the Python clients has wheels only for 3.11.
        python-version: |
          3.11
          3.15
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - shell: bash
      run: |
        rustup default 1.100
        micromamba create --yes --prefix "$RUNNER_TEMP/tools" --channel conda-forge gcc=16 gxx=16 openjdk=25
        mvn --batch-mode dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory="$RUNNER_TEMP"
        printf '%s\n' "$RUNNER_TEMP/tools/bin" "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
        echo "JAVA_HOME=$RUNNER_TEMP/tools/lib/jvm" >>"$GITHUB_ENV"
        sudo apt-get update && sudo apt-get install -y strace
