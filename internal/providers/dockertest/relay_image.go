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
	"regexp"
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
	source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
	response, err := engine.ImageImport(ctx, source, RelayImage, client.ImageImportOptions{Changes: []string{
		"ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"USER haproxy", "WORKDIR /var/lib/haproxy", `ENTRYPOINT ["docker-entrypoint.sh"]`,
		`CMD ["haproxy", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]`,
	}})
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	_, err = io.Copy(io.Discard, response) // it ends when the image is there
	return err
}

const relayEntryPoint = `#!/bin/sh
[ "$1" != haproxy ] || { shift; set -- haproxy -W -db "$@"; }
exec "$@"
`

// RelayArchive returns the file system of that image.
func RelayArchive() ([]byte, error) {
	programs, err := haproxyFiles(os.Getenv("AS_HAPROXY_ROOT"))
	if err != nil {
		return nil, err
	}
	programs["bin/busybox"] = "/bin/busybox"
	applets, err := exec.Command("/bin/busybox", "--list").Output()
	if err != nil {
		return nil, fmt.Errorf("list the applets of busybox-static: %w", err)
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	add := func(header tar.Header, content []byte) { // memory does not fail
		header.Size = int64(len(content))
		header.Mode = cmp.Or(header.Mode, 0o755)
		_ = w.WriteHeader(&header)
		_, _ = w.Write(content)
	}
	for name, source := range programs {
		content, err := os.ReadFile(source)
		if err != nil {
			return nil, err
		}
		add(tar.Header{Name: name}, content)
	}
	for applet := range strings.FieldsSeq(string(applets)) {
		if applet != "busybox" {
			add(tar.Header{Typeflag: tar.TypeSymlink, Name: "bin/" + applet, Linkname: "busybox"}, nil)
		}
	}
	add(tar.Header{Name: "usr/local/bin/docker-entrypoint.sh"}, []byte(relayEntryPoint))
	add(tar.Header{Name: "etc/passwd", Mode: 0o644}, []byte("root:x:0:0::/:/bin/sh\nhaproxy:x:99:99::/var/lib/haproxy:\n"))
	add(tar.Header{Name: "etc/group", Mode: 0o644}, []byte("root:x:0:\nhaproxy:x:99:\n"))
	add(tar.Header{Typeflag: tar.TypeDir, Name: "usr/local/etc/haproxy/"}, nil)
	add(tar.Header{Typeflag: tar.TypeDir, Name: "var/lib/haproxy/", Uid: 99, Gid: 99}, nil)
	add(tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1777}, nil)
	err = w.Close()
	return archive.Bytes(), err
}

var libraryPath = regexp.MustCompile(`(/\S+) \(0x`)

// haproxyFiles returns the paths of HAProxy and its libraries below root, by their paths in an image.
func haproxyFiles(root string) (map[string]string, error) {
	program := root + "/usr/sbin/haproxy"
	list := exec.Command("ldd", program)
	if root != "" {
		list = exec.Command("chroot", root, "/lib64/ld-linux-x86-64.so.2", "--list", "/usr/sbin/haproxy")
	}
	libraries, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the libraries of %s: %w", program, err)
	}
	files := map[string]string{"usr/local/sbin/haproxy": program}
	for _, match := range libraryPath.FindAllStringSubmatch(string(libraries), -1) {
		files[match[1][1:]] = root + match[1]
	}
	return files, nil
}
