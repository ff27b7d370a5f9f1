package hetzner_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

func TestAPricedTypeThatIsRefusedLetsTheNextOneBeTried(t *testing.T) {
	run(t, "refused", func(f *fixture) {
		f.Unsupported = []string{"cx23@fsn1"}
		_, err := f.launch(f.open())
		wantError(f.T, err, providers.OutOfCapacity, "unsupported location for server type")
	})
}

func TestATypeIsOfferedWhereItIsSupportedAndNotYetWithdrawn(t *testing.T) {
	withdrawnIn := func(d time.Duration) func(*schema.ServerType) {
		return func(t *schema.ServerType) {
			t.Locations[0].Deprecation = &schema.DeprecationInfo{UnavailableAfter: time.Now().Add(d)}
		}
	}
	for name, c := range map[string]struct {
		change    func(*schema.ServerType)
		isOffered bool
	}{
		"only priced":           {func(t *schema.ServerType) { t.Locations = t.Locations[1:] }, false},
		"withdrawn":             {withdrawnIn(-time.Hour), false},
		"to be withdrawn":       {withdrawnIn(time.Hour), true},
		"said to be sold out":   {func(t *schema.ServerType) { t.Locations[0].Available = false }, true},
		"without any locations": {func(t *schema.ServerType) { t.Locations = nil }, true},
	} {
		run(t, name, func(f *fixture) {
			c.change(&f.ServerTypes[0])
			p := f.open()
			if _, err := f.launch(p); c.isOffered {
				check(f.T, err)
			} else {
				wantError(f.T, err, providers.OutOfCapacity, "no server type cx23")
			}
			catalog, err := p.(providers.Vendor).Catalog(f.Context())
			check(f.T, err)
			here, anywhere := catalog.Type("cx23", "fsn1"), catalog.Type("cx23", autoscaling.DefaultZone)
			if here.Retired == c.isOffered || here.HourlyPrice != 0.01 || anywhere.Retired {
				f.Errorf("in fsn1 %+v, anywhere %+v", here, anywhere)
			}
		})
	}
}

func TestDoubtfulSettingsAreValidButWarnedOf(t *testing.T) {
	for _, c := range []struct {
		keys    []string
		network string
		zones   []autoscaling.Zone
		want    string
	}{
		{nil, "", nil, "ssh-keys"},
		{[]string{"admin"}, "", nil, ""},
		{[]string{"admin"}, "private", nil, "any location"},
		{[]string{"admin"}, "", []autoscaling.Zone{{Name: "default", Network: "private"}}, "any location"},
		{[]string{"admin"}, "private", []autoscaling.Zone{{Name: "fsn1"}}, ""},
	} {
		s := newSettings(t)
		s.SSHKeys, s.Network = c.keys, c.network
		got := strings.Join(s.GroupWarnings(&autoscaling.GroupSpec{Zones: c.zones}), "\n")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || len(s.Validate(1)) > 0 {
			t.Errorf("%+v: warnings %q, errors %v", c, got, s.Validate(1))
		}
		if mistakes := fmt.Sprint(s.Mistakes()); strings.Contains(mistakes, "ssh-keys") != (c.keys == nil) {
			t.Errorf("%+v: mistakes %s", c, mistakes)
		}
	}
}
