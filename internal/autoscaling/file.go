package autoscaling

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling/text"
)

// File is a file that a machine has before it starts. The JSON names are part of digests.
type File struct {
	Path    string `cbor:"1,keyasint,omitempty" json:"path"`
	Content string `cbor:"2,keyasint,omitempty" json:"content,omitempty" text:"file"`
	Secret  string `cbor:"3,keyasint,omitempty" json:"secret,omitempty"` // its id, in the place of Content
	Mode    string `cbor:"4,keyasint,omitempty" json:"mode,omitempty"`   // in octal, as it was given
}

// Permissions returns the mode of a valid file.
func (f File) Permissions() int64 {
	mode, _ := strconv.ParseInt(cmp.Or(f.Mode, "0444"), 8, 64)
	return mode
}

// Secrets returns the ids of the secrets that a machine gets, by variable or by the absolute path of a file.
func (t *Template) Secrets() map[string]string {
	ids := map[string]string{}
	maps.Copy(ids, t.SecretEnv)
	for _, f := range t.Files {
		if f.Secret != "" {
			ids[f.Path] = f.Secret
		}
	}
	return ids
}

// PathsOverlap reports whether two clean paths are equal, or one is below the other.
func PathsOverlap(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}

func checkFiles(files []File) error {
	if err := checkCount("files", len(files), 32); err != nil {
		return err
	}
	size := 0
	for n, f := range files {
		at := entry("files", n)
		if err := first(checkLength(at+".path", f.Path, 1, 255), checkFile(at, f)); err != nil {
			return err
		}
		for _, other := range files[:n] {
			if other.Path == f.Path {
				return FieldErrorf(at+".path", "%s is given twice", f.Path)
			}
			if PathsOverlap(f.Path, other.Path) {
				return FieldErrorf(at+".path", "%s cannot be both a file and a directory", min(f.Path, other.Path))
			}
		}
		size += len(f.Content)
	}
	if size > text.MaxFile {
		return FieldErrorf("files", "%d bytes of content are more than 256 KiB: put large files into the image", size)
	}
	return nil
}

var fileMode = regexp.MustCompile(`^0?[0-7]{3}$`)

// checkFile does not quote a bad id of a secret, which may be the value.
func checkFile(at string, f File) error {
	switch {
	case slices.Contains(strings.Split(f.Path, "/"), ".."):
		return FieldErrorf(at+".path", "%q must not contain ..", f.Path)
	case !path.IsAbs(f.Path):
		return FieldErrorf(at+".path", "%q must be absolute, such as /etc/app.conf", f.Path)
	case strings.HasSuffix(f.Path, "/"):
		return FieldErrorf(at+".path", "%q must name a file, not a directory", f.Path)
	case path.Clean(f.Path) != f.Path:
		return FieldErrorf(at+".path", "%q must be written as %s", f.Path, path.Clean(f.Path))
	case f.Mode != "" && !fileMode.MatchString(f.Mode):
		return FieldErrorf(at+".mode", `%.20q must be in octal, from "0000" to "0777"`, f.Mode)
	case f.Secret != "" && f.Content != "":
		return FieldErrorf(at, "has both content and secret: remove one")
	case f.Secret != "" && !ValidID(f.Secret):
		return FieldErrorf(at+".secret", "must be the id of a secret, not its value: an id has %s", IDSyntax)
	}
	return nil
}
