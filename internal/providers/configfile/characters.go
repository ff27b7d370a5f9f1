package configfile

import (
	"fmt"
	"strings"
)

// NameInvisible adds to an error about a YAML file the first line with a character that looks like a space and is none.
// It returns nil for nil.
func NameInvisible(err error, text []byte) error {
	if err == nil {
		return nil
	}
	isSyntax := strings.HasPrefix(err.Error(), "yaml: line") // a tab is harmless in a file that can be parsed
	for n, line := range strings.Split(string(text), "\n") {
		content, _, _ := strings.Cut(line, "#")
		switch {
		case strings.ContainsRune(content, '\u00a0'):
			return fmt.Errorf("%w (line %d has a no-break space, which is not a space in YAML)", err, n+1)
		case isSyntax && strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
			return fmt.Errorf("%w (line %d is indented with a tab, and YAML allows only spaces)", err, n+1)
		}
	}
	return err
}
