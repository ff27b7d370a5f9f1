package sim

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/asctl/as/internal/providers"
)

func TestSeveralCloudsShareNoAddresses(t *testing.T) {
	all := map[string]providers.Settings[providers.Compute]{"first": &Settings{}}
	if got := SeparateAddresses(all)["first"].(*Settings).AddressPool; got.IsValid() {
		t.Errorf("a single cloud has the range %s, want the default", got)
	}
	for n := range ranges - 1 {
		all[fmt.Sprint("cloud-", n)] = &Settings{}
		used := []netip.Prefix{netip.MustParsePrefix("10.128.0.0/14")} // by machines of earlier versions
		for name, s := range SeparateAddresses(all) {
			got := s.(*Settings).AddressPool
			if !defaultPool.Overlaps(got) || slices.ContainsFunc(used, got.Overlaps) {
				t.Fatalf("%s has the range %s beside %v", name, got, used)
			}
			used = append(used, got)
		}
	}
}
