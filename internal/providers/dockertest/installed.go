package dockertest

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"regexp"

	"github.com/moby/moby/client"
)

// ImportInstalled makes an image of programs of this machine, with their libraries.
func ImportInstalled(ctx context.Context, engine *client.Client, image string, programs ...string) error {
	files := newFileSystem()
	for _, program := range programs {
		if err := files.addProgram("", program); err != nil {
			return err
		}
	}
	return importArchive(ctx, engine, files.archive(), image)
}

func importArchive(ctx context.Context, engine *client.Client, archive []byte, image string, changes ...string) error {
	source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
	response, err := engine.ImageImport(ctx, source, image, client.ImageImportOptions{Changes: changes})
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	_, err = io.Copy(io.Discard, response) // it ends when the image is there
	return err
}

// fileSystem is that of an image, while it is written.
type fileSystem struct {
	buffer *bytes.Buffer
	writer *tar.Writer
	names  map[string]bool
}

func newFileSystem() fileSystem {
	var buffer bytes.Buffer
	return fileSystem{&buffer, tar.NewWriter(&buffer), map[string]bool{}}
}

func (f fileSystem) add(header tar.Header, content string) { // memory does not fail
	header.Size = int64(len(content))
	header.Mode = cmp.Or(header.Mode, 0o755)
	_ = f.writer.WriteHeader(&header)
	_, _ = io.WriteString(f.writer, content)
	f.names[header.Name] = true
}

func (f fileSystem) copy(source, name string) error {
	content, err := os.ReadFile(source)
	if err == nil && !f.names[name] {
		f.add(tar.Header{Name: name}, string(content))
	}
	return err
}

var libraryPath = regexp.MustCompile(`(/\S+) \(0x`)

// addProgram puts a program into /usr/local/sbin, and its libraries where they are. All are read below root.
func (f fileSystem) addProgram(root, program string) error {
	list := exec.Command("ldd", program)
	if root != "" {
		list = exec.Command("chroot", root, "/lib64/ld-linux-x86-64.so.2", "--list", program)
	}
	libraries, err := list.Output()
	if err != nil {
		return fmt.Errorf("list the libraries of %s: %w", root+program, err)
	}
	for _, match := range libraryPath.FindAllStringSubmatch(string(libraries), -1) {
		if err := f.copy(root+match[1], match[1][1:]); err != nil {
			return err
		}
	}
	return f.copy(root+program, "usr/local/sbin/"+path.Base(program))
}

func (f fileSystem) archive() []byte {
	_ = f.writer.Close() // memory does not fail
	return f.buffer.Bytes()
}
