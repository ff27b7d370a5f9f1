// Package version tells which version of the module a binary was built from.
package version

import (
	"regexp"
	"runtime/debug"
)

// Number is the release that this source is, or will become. The Makefile reads it from this line.
const Number = "0.10.0"

// release is set when a release is built: -ldflags "-X github.com/asctl/as/internal/sys/version.release=1.2.3".
var release string

// String returns the release. Other builds tell Number with their commit, if Go knows it, such as 0.5.0+0d668c28.
func String() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Number
	}
	return ofModule(info.Main.Version)
}

// pseudoVersion matches the end of the version that Go gives a commit without a tag: its time and its hash.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{8})[0-9a-f]{4}(\+dirty)?$`)

// ofModule returns the version of a build to which Go has given the module version.
func ofModule(moduleVersion string) string {
	match := pseudoVersion.FindStringSubmatch(moduleVersion)
	switch {
	case moduleVersion == "v"+Number+"+dirty":
		return Number + "+dirty"
	case match == nil:
		return Number
	case match[2] != "":
		return Number + "+" + match[1] + ".dirty"
	}
	return Number + "+" + match[1]
}
