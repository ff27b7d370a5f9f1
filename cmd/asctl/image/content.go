package image

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
)

// HasHash reports whether a push would name the image with that hash.
func (i *Image) HasHash(hash string) bool {
	return strings.HasPrefix(fmt.Sprintf("%x", sha256.Sum256(i.config)), hash)
}

// content is what a container gets from an image.
type content struct {
	Os, Architecture, Variant string
	Config                    map[string]any
	RootFS                    struct{ Layers []string }
}

// HasSameContent reports whether the engine has both images, with the same layers and settings apart from one label.
// They may differ in their times and their history.
func (d Docker) HasSameContent(ctx context.Context, a, b, exceptLabel string) bool {
	var printed bytes.Buffer
	if err := d.pipe(ctx, &printed, "image", "inspect", "--", a, b); err != nil {
		return false
	}
	var both []content
	if err := json.Unmarshal(printed.Bytes(), &both); err != nil || len(both) != 2 {
		return false
	}
	for _, c := range both {
		delete(c.Config, "Image") // the classic builder's previous step
		labels, _ := c.Config["Labels"].(map[string]any)
		delete(labels, exceptLabel)
	}
	return len(both[0].RootFS.Layers) > 0 && reflect.DeepEqual(both[0], both[1])
}
