package rig

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// RelayImage is the default image of the relays of service names. Every rig has it.
const RelayImage = "haproxy:3.2-alpine"

//go:embed images
var imageScripts embed.FS

//go:embed push.sh
var pushScript string

// PushOfficial lets the hosts pull stand-ins for official images by their short names, such as "postgres:15". The
// directory images has a script for each name. It takes the programs of this computer, whatever the tag says.
func (r *Rig) PushOfficial(ctx context.Context, images ...string) error {
	for _, image := range images {
		name, _, _ := strings.Cut(image, ":")
		built, err := OfficialImage(ctx, name)
		if err != nil {
			return err
		}
		settings, err := os.ReadFile(filepath.Join(built, "config.json"))
		if err != nil {
			return err
		}
		if err := r.push(ctx, "library/"+image, string(settings), filepath.Join(built, "layer.gz")); err != nil {
			return err
		}
	}
	return nil
}

// PushApplication pushes registry.example.com/IMAGE, which has the files of an official image and those below a
// directory. settings is the JSON of its entry point, its variables and the like.
func (r *Rig) PushApplication(ctx context.Context, image, official, directory, settings string) error {
	built, err := OfficialImage(ctx, official)
	if err != nil {
		return err
	}
	layer, err := os.CreateTemp("", "as-layer-")
	if err != nil {
		return err
	}
	defer os.Remove(layer.Name())
	pack := exec.CommandContext(ctx, "tar", "-cz", "--mode", "a+rX", "-C", directory, ".")
	pack.Stdout = layer
	if err := errors.Join(pack.Run(), layer.Close()); err != nil {
		return fmt.Errorf("%s: %w", pack, err)
	}
	return r.push(ctx, image, settings, filepath.Join(built, "layer.gz"), layer.Name())
}

// PushArchive lets the hosts pull an image of Docker Hub, such as "restic/restic:0.18.1", with the files of a tar archive.
func (r *Rig) PushArchive(ctx context.Context, image, settings string, files []byte) error {
	const layer = "/srv/archive.gz"
	pack := r.Services.Command(ctx, "gzip -1 >"+layer)
	pack.Stdin = bytes.NewReader(files)
	if output, err := pack.CombinedOutput(); err != nil {
		return fmt.Errorf("compress %s: %w: %s", image, err, output)
	}
	_, err := r.Services.Run(ctx, pushScript, image, settings, layer)
	return err
}

func (r *Rig) push(ctx context.Context, image, settings string, layers ...string) error {
	directory, err := os.MkdirTemp(r.Services.Path("/tmp"), "")
	if err != nil {
		return err
	}
	defer os.RemoveAll(directory)
	args := []string{image, settings}
	for i, layer := range layers {
		inside := fmt.Sprintf("/tmp/%s/%d.gz", filepath.Base(directory), i)
		if err := r.Services.Copy(layer, inside); err != nil {
			return err
		}
		args = append(args, inside)
	}
	_, err = r.Services.Run(ctx, pushScript, args...)
	return err
}

// OfficialImage returns the directory with the layer and the settings of an image.
func OfficialImage(ctx context.Context, name string) (string, error) {
	scripts, err := fs.Sub(imageScripts, "images")
	if err != nil {
		return "", err
	}
	var recipe []byte
	for _, file := range []string{"common.sh", name + ".sh", name + "-entrypoint.sh"} {
		text, _ := fs.ReadFile(scripts, file) // not every image has an entry point
		recipe = append(recipe, text...)
	}
	return cached(name, string(recipe), func(directory string) error {
		if err := os.CopyFS(directory, scripts); err != nil {
			return err
		}
		build := exec.CommandContext(ctx, "/bin/sh", "common.sh", name)
		build.Dir = directory
		if output, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build the image %s: %w\n%s", name, err, output)
		}
		return nil
	})
}

// LoadImage is a script that loads the directory of a stand-in, $0, as the image $1 into the engine $2.
const LoadImage = `
	gunzip <"$0/layer.gz" >layer.tar
	printf '{"architecture": "%s", "os": "linux", "config": %s, "rootfs": {"type": "layers", "diff_ids": ["sha256:%.64s"]}}' \
		"$(dpkg --print-architecture)" "$(cat "$0/config.json")" "$(sha256sum layer.tar)" >config.json
	printf '[{"Config": "config.json", "RepoTags": ["%s"], "Layers": ["layer.tar"]}]' "$1" >manifest.json
	tar -c manifest.json config.json layer.tar | docker --host "$2" load`
