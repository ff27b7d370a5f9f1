package docker

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"regexp"
	"strings"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// checkImage exists while a disk is checked. It is much larger than a new container, so that a host does not recover
// with the few blocks that a removal frees.
const (
	checkImage = "as-disk-check"
	checkBytes = 16 << 20
)

// diskFault matches ENOSPC, EDQUOT, EROFS, EIO and EUCLEAN, which engines report only as text.
var diskFault = regexp.MustCompile(
	`(?i)no space left on device|disk quota exceeded|read-only file system|input/output error|structure needs cleaning`)

func isDiskFault(err error) bool { return err != nil && diskFault.MatchString(err.Error()) }

// CheckHost implements providers.HostKeeper.
func (p *Provider) CheckHost(ctx context.Context, host string) error {
	return p.change(host, func(e *engine) error {
		if err := e.checkPublishing(ctx); err != nil { // first, since it writes less
			return err
		}
		return e.checkDisk(ctx)
	})
}

// checkDisk has the engine write an image, because its API does not report free space.
func (e *engine) checkDisk(ctx context.Context) error {
	_, err, _ := e.diskChecks.Do("", func() (any, error) { return nil, e.importCheckImage(ctx) })
	return err
}

func (e *engine) importCheckImage(ctx context.Context) error {
	if err := e.importImage(ctx, checkImage, ownFile("data", strings.Repeat("x", checkBytes))); err != nil {
		return err
	}
	_, _ = e.client().ImageRemove(ctx, checkImage, client.ImageRemoveOptions{}) // the disk works either way
	return nil
}

// importImage creates an image of one file.
func (e *engine) importImage(ctx context.Context, name string, only file) error {
	_, _ = e.client().ImageRemove(ctx, name, client.ImageRemoveOptions{}) // a leftover would stay without its name

	var packed bytes.Buffer // small, so that it is sent before the engine fails and closes the connection
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(fileArchive(only)) // memory does not fail
	_ = w.Close()
	source := client.ImageImportSource{Source: &packed, SourceName: "-"}
	response, err := e.client().ImageImport(ctx, source, name, client.ImageImportOptions{})
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	messages, err := io.ReadAll(response)
	if bytes.Contains(messages, []byte(`"errorDetail"`)) {
		return errors.New(string(messages))
	}
	return err
}

// blameDisk gives an error the cause ErrHostBroken if the disk is at fault. The text alone is no proof: an image
// may be too large for any host, and an error may quote a command or a registry.
func (e *engine) blameDisk(ctx context.Context, err error) error {
	if !isDiskFault(err) || !isDiskFault(e.checkDisk(ctx)) {
		return err
	}
	return &providers.Error{Class: providers.Failed, Message: err.Error(), Err: providers.ErrHostBroken}
}

// notCreated is blameDisk for Ensure. The instance may move to another host if it has no container here.
func (e *engine) notCreated(ctx context.Context, instance string, err error) error {
	if err = e.blameDisk(ctx, err); !errors.Is(err, providers.ErrHostBroken) {
		return err
	}
	if made, unknown := e.inspect(ctx, containerName(instance)); made != nil || unknown != nil {
		return err
	}
	return providers.Errorf(providers.OutOfCapacity, "%w", err)
}
