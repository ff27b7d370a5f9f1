package dockertest

import (
	"archive/tar"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/moby/moby/client"
)

// RelayImage is the default of the Docker provider's setting relay-image.
const RelayImage = "haproxy:3.2-alpine"

// ImportRelay gives the engine a stand-in for RelayImage, which has this machine's HAProxy and static BusyBox. With
// AS_HAPROXY_ROOT in the environment, HAProxy and its libraries are those of the packages that are unpacked there.
func ImportRelay(ctx context.Context, engine *client.Client) error {
	archive, err := RelayArchive()
	if err != nil {
		return err
	}
	return importArchive(ctx, engine, archive, RelayImage,
		"ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"USER haproxy", "WORKDIR /var/lib/haproxy", `ENTRYPOINT ["docker-entrypoint.sh"]`,
		`CMD ["haproxy", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]`)
}

const relayEntryPoint = `#!/bin/sh
[ "$1" != haproxy ] || { shift; set -- haproxy -W -db "$@"; }
exec "$@"
`

// RelayArchive returns the file system of that image.
func RelayArchive() ([]byte, error) {
	files := newFileSystem()
	if err := files.addProgram(os.Getenv("AS_HAPROXY_ROOT"), "/usr/sbin/haproxy"); err != nil {
		return nil, err
	}
	if err := files.addBusyBox(); err != nil {
		return nil, err
	}
	files.add(tar.Header{Name: "usr/local/bin/docker-entrypoint.sh"}, relayEntryPoint)
	files.add(tar.Header{Name: "etc/passwd", Mode: 0o644}, "root:x:0:0::/:/bin/sh\nhaproxy:x:99:99::/var/lib/haproxy:\n")
	files.add(tar.Header{Name: "etc/group", Mode: 0o644}, "root:x:0:\nhaproxy:x:99:\n")
	files.add(tar.Header{Typeflag: tar.TypeDir, Name: "usr/local/etc/haproxy/"}, "")
	files.add(tar.Header{Typeflag: tar.TypeDir, Name: "var/lib/haproxy/", Uid: 99, Gid: 99}, "")
	files.add(tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1777}, "")
	return files.archive(), nil
}

func (f fileSystem) addBusyBox() error {
	if err := f.copy("/bin/busybox", "bin/busybox"); err != nil {
		return err
	}
	applets, err := exec.Command("/bin/busybox", "--list").Output()
	if err != nil {
		return fmt.Errorf("list the applets of busybox-static: %w", err)
	}
	for applet := range strings.FieldsSeq(string(applets)) {
		if applet != "busybox" {
			f.add(tar.Header{Typeflag: tar.TypeSymlink, Name: "bin/" + applet, Linkname: "busybox"}, "")
		}
	}
	return nil
}
