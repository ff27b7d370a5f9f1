package command

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
)

// addManifestFlags adds the flags -f and -R.
func addManifestFlags(c *call, files *[]string) {
	addFiles(c, files)
	c.command.Flags().BoolP("recursive", "R", false, "also read the subdirectories of a directory")
}

// moreFiles are the further files that a shell makes of -f *.yaml.
func moreFiles(files *[]string) []argument {
	return []argument{{label: "FILE", optional: true, many: true, read: func(_ *call, words []string) error {
		if len(*files) == 0 {
			return app.Usagef("-f is required before %s", words[0])
		}
		*files = append(*files, words...)
		return nil
	}}}
}

// manifestFiles returns the files that a name stands for: of a directory, its YAML and JSON files in order.
func manifestFiles(c *call, name string) ([]string, error) {
	if name == "-" {
		return []string{name}, nil
	}
	info, err := os.Stat(c.Path(name))
	if err != nil {
		return nil, app.FileError(name, err)
	}
	if !info.IsDir() {
		return []string{name}, nil
	}
	entries, err := os.ReadDir(c.Path(name))
	if err != nil {
		return nil, app.FileError(name, err)
	}
	recursive, noFlag := c.command.Flags().GetBool("recursive")
	prune, _ := c.command.Flags().GetBool("prune") // false without the flag
	var paths []string
	for _, e := range entries {
		path, hidden := filepath.Join(name, e.Name()), strings.HasPrefix(e.Name(), ".")
		target, err := os.Stat(c.Path(path))
		switch isDir := err == nil && target.IsDir(); {
		case isDir && (hidden || noFlag != nil):
		case isDir && prune && (!recursive || !e.IsDir()):
			return nil, app.Usagef("%s would be skipped, and --prune would delete what it describes: use -R, or name the files with -f", path)
		case isDir && !recursive:
			c.Note("warning: %s is skipped: -R reads subdirectories", path)
		case isDir && !e.IsDir(): // links may form a cycle
			c.Note("warning: %s is skipped: it is a link to a directory; name it with -f", path)
		case isDir:
			below, err := manifestFiles(c, path)
			if err != nil {
				return nil, err
			}
			paths = append(paths, below...)
		case !isManifest(path):
		case hidden:
			c.Note("warning: %s is skipped: it is hidden; name it with -f", path)
		default:
			paths = append(paths, path)
		}
	}
	return paths, nil
}

func isManifest(path string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path)))
}

// onlyHidden returns the hidden manifests of directories that have no others, which the second release has read. That
// release has neither -R nor --prune.
func onlyHidden(c *call, names []string) (paths []string) {
	if flags := c.command.Flags(); flags.Changed("recursive") || flags.Changed("prune") {
		return nil
	}
	for _, name := range names {
		entries, err := os.ReadDir(c.Path(name))
		if err != nil { // it is a file, or manifestFiles reports it
			return nil
		}
		for _, e := range entries {
			if e.IsDir() || !isManifest(e.Name()) {
				continue
			}
			if !strings.HasPrefix(e.Name(), ".") {
				return nil
			}
			paths = append(paths, filepath.Join(name, e.Name()))
		}
	}
	return paths
}
