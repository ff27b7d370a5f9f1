// Command protoimports writes the .proto files of other projects that proto/ imports into the given directory, where
// buf finds them. It prints them from the descriptors in their Go modules, so they have the versions that the server
// is built with. Descriptors have no comments.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"github.com/jhump/protoreflect/v2/protoprint"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// imports lacks google/protobuf, which is built into buf.
var imports = []protoreflect.FileDescriptor{
	validate.File_buf_validate_validate_proto,
	annotations.File_google_api_annotations_proto,
	annotations.File_google_api_field_behavior_proto,
	annotations.File_google_api_http_proto,
	status.File_google_rpc_status_proto,
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: protoimports DIRECTORY")
		os.Exit(2)
	}
	for _, file := range imports {
		if err := write(os.Args[1], file); err != nil {
			fmt.Fprintf(os.Stderr, "write %s: %v\n", file.Path(), err)
			os.Exit(1)
		}
	}
}

// write replaces the file atomically, because another buf may be reading it.
func write(dir string, file protoreflect.FileDescriptor) error {
	path := filepath.Join(dir, file.Path())
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	temp, err := os.CreateTemp(filepath.Dir(path), "*.tmp")
	if err != nil {
		return err
	}
	if err := errors.Join(new(protoprint.Printer).PrintProtoFile(file, temp), temp.Chmod(0o644), temp.Close()); err != nil {
		return err
	}
	return os.Rename(temp.Name(), path)
}
