package manifest

import "strings"

// CamelCase returns the path of a field as manifests write it: rollout.bakeTime.
func CamelCase(path string) string {
	words := strings.Split(path, "_")
	for n := 1; n < len(words); n++ {
		words[n] = strings.ToUpper(words[n][:1]) + words[n][1:]
	}
	return strings.Join(words, "")
}
