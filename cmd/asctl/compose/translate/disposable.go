package translate

import (
	"path"
	"slices"
	"strings"
	"unicode"
)

func (s *service) readDisposablePaths(value any) {
	for _, item := range listOf(value) {
		target, _ := item.(string)
		if !isPlainPath(target) {
			s.refuse(at("x-as", "disposablePaths"),
				"x-as.disposablePaths must be a list of absolute paths in the container, such as [/data, /var/cache]")
			continue
		}
		s.x.disposablePaths = append(s.x.disposablePaths, path.Clean(target))
	}
	s.x.disposablePaths = sortedSet(s.x.disposablePaths)
	var paths []any
	for _, target := range s.x.disposablePaths {
		paths = append(paths, target)
	}
	if paths != nil {
		s.settings["disposablePaths"] = paths
	}
}

// isPlainPath reports whether the text is one path below the root, and not a mount, a pattern or a list.
func isPlainPath(text string) bool {
	hasSyntax := strings.ContainsAny(text, ":,*") || strings.Contains(text, " /")
	hasInvisible := strings.ContainsFunc(text, unicode.IsControl) || strings.TrimSpace(text) != text
	return path.IsAbs(text) && path.Clean(text) != "/" && !hasSyntax && !hasInvisible
}

func (s *service) isDisposable(target string) bool {
	return slices.Contains(s.x.disposablePaths, path.Clean(target))
}
