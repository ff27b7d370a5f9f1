package compose

import (
	"archive/tar"
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/distribution/reference"
)

const (
	imageDirectory = "/home/image"
	imagePort      = "7000"
	imageCommand   = "image-command"
)

// standIn is what the services that name an image need in it.
type standIn struct {
	programs, users, ports []string
	hidden                 []string // directories over which a service binds one
}

// add notes what the service needs.
func (i *standIn) add(s *service) {
	programs := [][]string{s.Entrypoint}
	if s.Entrypoint != nil {
		programs = append(programs, s.Command)
	}
	if len(s.Healthcheck.Test) > 1 && s.Healthcheck.Test[0] == "CMD" {
		programs = append(programs, s.Healthcheck.Test[1:])
	}
	for _, line := range programs {
		switch {
		case len(line) == 0 || line[0] == "":
		case strings.Contains(line[0], "/"):
			i.programs = append(i.programs, below(cmp.Or(s.WorkingDir, imageDirectory), line[0]))
		default:
			i.programs = append(i.programs, "/bin/"+line[0])
		}
	}
	i.users = append(i.users, strings.Split(s.User, ":")...)
	i.ports = append(i.ports, s.Expose...)
	for _, port := range s.Ports {
		i.ports = append(i.ports, fmt.Sprint(port.Target))
	}
	for _, v := range s.Volumes {
		if entries, _ := os.ReadDir(v.Source); v.Type == "bind" && len(entries) > 0 {
			i.hidden = append(i.hidden, path.Clean(v.Target))
		}
	}
}

// archive returns the image's file system. All its programs are links to one.
func (i *standIn) archive(program []byte) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	add := func(header tar.Header, content string) { // memory does not fail
		header.Size = int64(len(content))
		header.Mode = 0o755
		_ = w.WriteHeader(&header)
		_, _ = w.Write([]byte(content))
	}
	add(tar.Header{Name: ".program"}, string(program))
	for _, name := range distinct(i.programs, "/standin", "/bin/sh", "/bin/"+imageCommand) {
		add(tar.Header{Name: name[1:], Typeflag: tar.TypeSymlink, Linkname: "/.program"}, "")
	}
	for _, directory := range distinct(i.hidden) {
		add(tar.Header{Name: path.Join(directory, "from-image")[1:]}, "a bound directory hides this\n")
	}
	passwd, group := "root:x:0:0::/:\n", "root:x:0:\n"
	for n, name := range distinct(i.users, "image") {
		if name != "root" && strings.Trim(name, "0123456789") != "" {
			passwd += fmt.Sprintf("%s:x:%d:%[2]d::/:\n", name, 500+n)
			group += fmt.Sprintf("%s:x:%d:\n", name, 500+n)
		}
	}
	add(tar.Header{Name: "etc/passwd"}, passwd)
	add(tar.Header{Name: "etc/group"}, group)
	add(tar.Header{Name: "ports"}, strings.Join(distinct(i.ports, imagePort), " "))
	_ = w.Close()
	return archive.Bytes()
}

func distinct(list []string, more ...string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(list, more))))
}

// instructionsOf returns the instructions of an image. Each sets what a service can override, so that an override
// shows. Every second image also has a health check and a volume.
func instructionsOf(name string, number int) []string {
	instructions := []string{
		`ENTRYPOINT ["/standin", "image-entry"]`, fmt.Sprintf("CMD [%q]", imageCommand), "USER image",
		"WORKDIR " + imageDirectory, "EXPOSE " + imagePort, "ENV PATH=/bin FILE=image IMAGE=" + name,
	}
	if number%2 == 0 {
		return instructions
	}
	return append(instructions, `HEALTHCHECK --interval=2s --retries=9 CMD ["/standin", "image-check"]`,
		"VOLUME /var/lib/image")
}

// createImages gives the host the images of the projects. No stand-in can have the digest of a real image, so a project
// that names one gets another file, with the digest of its stand-in.
func (w *world) createImages(projects []*project) {
	images := map[string]*standIn{}
	for _, p := range projects {
		for name, s := range p.model.Services {
			image := longName(p.model.imageOf(name))
			images[image] = cmp.Or(images[image], &standIn{})
			images[image].add(s)
		}
	}
	program, err := os.ReadFile(filepath.Join(w.bin, "standin"))
	w.must("", err)
	pushed := map[string]string{}
	for n, name := range slices.Sorted(maps.Keys(images)) {
		tag := name
		if strings.Contains(name, "@") {
			tag = fmt.Sprintf("%s/image:%d", registryAddress, n)
		}
		archive := filepath.Join(w.bin, "image.tar")
		w.must("", os.WriteFile(archive, images[name].archive(program), 0o600))
		args := []string{"import"}
		for _, instruction := range instructionsOf(name, n) {
			args = append(args, "--change", instruction)
		}
		w.must(w.docker(append(args, archive, tag)...))
		if tag != name {
			pushed[name] = tag + "@" + w.push(tag)
		}
	}
	for _, p := range projects {
		for _, s := range p.model.Services {
			s.pushed = pushed[longName(s.Image)]
		}
	}
}

// longName returns the same text for all spellings of an image, such as postgres and postgres:latest.
func longName(image string) string {
	named, err := reference.ParseNormalizedNamed(image)
	if err != nil {
		return image
	}
	return reference.TagNameOnly(named).String()
}

// push returns the image's digest.
func (w *world) push(tag string) string {
	w.must(w.docker("push", tag))
	name := w.must(w.docker("image", "inspect", "--format", "{{index .RepoDigests 0}}", tag))
	_, digest, _ := strings.Cut(strings.TrimSpace(name), "@")
	return digest
}
