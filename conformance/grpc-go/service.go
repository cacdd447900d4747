package main

import (
	"context"
	"errors"
	"io"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

type textCodec struct{}

func (textCodec) Name() string { return "text" }

func (textCodec) Marshal(message any) ([]byte, error) { return []byte(message.(string)), nil }

func (textCodec) Unmarshal(data []byte, message any) error {
	if string(data) == "undecodable" {
		return errors.New("undecodable")
	}
	*message.(*string) = string(data)
	return nil
}

// service does what its requests say. conformance/test/grpc-wire/wire-service.ts describes the commands.
type service struct {
	endings chan string
	release chan struct{}
}

func newService() *grpc.ServiceDesc {
	s := service{endings: make(chan string, 1), release: make(chan struct{})}
	stream := func(name string, clientStreams, serverStreams bool) grpc.StreamDesc {
		handler := func(_ any, stream grpc.ServerStream) error { return s.stream(stream, serverStreams) }
		return grpc.StreamDesc{StreamName: name, Handler: handler, ClientStreams: clientStreams, ServerStreams: serverStreams}
	}
	return &grpc.ServiceDesc{
		ServiceName: "test.Wire",
		Methods:     []grpc.MethodDesc{{MethodName: "Unary", Handler: s.unary}},
		Streams: []grpc.StreamDesc{
			stream("ServerStream", false, true), stream("ClientStream", true, false), stream("Bidi", true, true),
		},
	}
}

var (
	errStatus     = status.Error(codes.Aborted, "failed")
	errUnexpected = errors.New("a bug")
	bigMessage    = strings.Repeat("x", 100_000)
)

func (s service) unary(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	var command string
	if err := decode(&command); err != nil {
		return nil, err
	}
	switch command {
	case "fail":
		return nil, errStatus
	case "throw":
		return nil, errUnexpected
	case "big":
		return bigMessage, nil
	case "ending":
		return <-s.endings, nil
	case "wait":
		<-s.release
	case "release":
		close(s.release)
	}
	return command, nil
}

func (s service) stream(stream grpc.ServerStream, serverStreams bool) error {
	for {
		var commands string
		if err := stream.RecvMsg(&commands); err == io.EOF {
			s.report("half-closed")
			if serverStreams {
				return nil
			}
			return stream.SendMsg("done")
		} else if err != nil {
			s.report("aborted")
			return err
		}
		for command := range strings.SplitSeq(commands, ",") {
			var err error
			switch command {
			case "end":
				return nil
			case "fail":
				return errStatus
			case "throw":
				return errUnexpected
			case "wait":
				<-s.release
			case "big":
				err = stream.SendMsg(bigMessage)
			case "echo":
				err = stream.SendMsg(command)
			}
			if err != nil {
				return err
			}
		}
	}
}

func (s service) report(ending string) {
	select {
	case s.endings <- ending:
	default:
	}
}
