// Package setup_test takes bare hosts to HTTPS with "asctl cluster up", and then operates the cluster as a user does.
package setup_test

import (
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/rig"
)

// programs returns the binaries that a rig gets.
func programs(t *testing.T) rig.Binaries {
	return rig.Binaries{
		Asctl:    binaries.Path(t, "asctl"),
		Asserver: binaries.Path(t, "asserver"),
		Webapp:   binaries.Path(t, "webapp"),
	}
}
