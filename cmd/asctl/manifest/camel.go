package manifest

// CamelCase returns the path of a field as manifests write it: rollout.bakeTime.
func CamelCase(path string) string { return camel(path) }
