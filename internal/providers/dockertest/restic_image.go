package dockertest

import (
	"archive/tar"
	"context"
	"os/exec"
	"path/filepath"

	"github.com/moby/moby/client"
)

// ImportRestic gives the engine a stand-in for restic's official image. It has this machine's restic and static
// BusyBox, and any further programs, such as /usr/bin/ssh.
func ImportRestic(ctx context.Context, engine *client.Client, image string, programs ...string) error {
	archive, err := ResticArchive(programs...)
	if err != nil {
		return err
	}
	return importArchive(ctx, engine, archive, image,
		"ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", `ENTRYPOINT ["/usr/bin/restic"]`)
}

// ResticArchive returns the file system of that image.
func ResticArchive(programs ...string) ([]byte, error) {
	restic, err := exec.LookPath("restic")
	if err != nil {
		return nil, err
	}
	files := newFileSystem()
	if err := files.copy(restic, "usr/bin/restic"); err != nil {
		return nil, err
	}
	// conda-forge's build needs the dynamic loader, though it has no library.
	loaders, _ := filepath.Glob("/lib*/ld-linux*.so.*") // the pattern is valid
	for _, loader := range loaders {
		if err := files.copy(loader, loader[1:]); err != nil {
			return nil, err
		}
	}
	for _, program := range programs {
		if err := files.addProgram("", program); err != nil {
			return nil, err
		}
	}
	if err := files.addBusyBox(); err != nil {
		return nil, err
	}
	files.add(tar.Header{Name: "etc/passwd", Mode: 0o644}, "root:x:0:0::/root:/bin/sh\n")
	files.add(tar.Header{Name: "etc/group", Mode: 0o644}, "root:x:0:\n")
	files.add(tar.Header{Typeflag: tar.TypeDir, Name: "root/", Mode: 0o700}, "")
	files.add(tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1777}, "")
	return files.archive(), nil
}
