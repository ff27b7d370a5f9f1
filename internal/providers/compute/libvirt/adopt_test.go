package libvirt

import (
	"testing"
	"uuid"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestRemovalOfAnAdoptedDomainLeavesItsDisks(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	id := d.outsider(t)
	ref, err := d.Keeper.DomainLookupByUUID(libvirt.UUID(uuid.MustParse(id)))
	if err != nil {
		t.Fatal(err)
	}
	pool, err := d.Keeper.StoragePoolLookupByName(testPool)
	if err != nil {
		t.Fatal(err)
	}
	// Other programs name the disks after the domain, too.
	disk := ref.Name + diskSuffix
	if _, err := d.Keeper.StorageVolCreateXML(pool, `<volume><name>`+disk+`</name><capacity>1024</capacity></volume>`, 0); err != nil {
		t.Fatal(err)
	}
	spec := providers.AdoptSpec{Instance: "i-0000000000000000a", Host: testHost, MachineID: id}
	if _, err := p.Adopt(t.Context(), leader(1), spec); err != nil {
		t.Fatal(err)
	}
	if err := p.Remove(t.Context(), leader(1), testHost, spec.Instance); err != nil {
		t.Fatal(err)
	}
	v, err := d.Keeper.StorageVolLookupByName(pool, disk)
	if err != nil {
		t.Fatalf("the disk: %v", err)
	}
	if err := d.Keeper.StorageVolDelete(v, 0); err != nil {
		t.Error(err)
	}
}

func TestDomainsAreRestrictedUnlessTheSettingsAllowThem(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	id := d.outsider(t)
	ref, err := d.Keeper.DomainLookupByUUID(libvirt.UUID(uuid.MustParse(id)))
	if err != nil {
		t.Fatal(err)
	}
	for key, element := range map[string][2]string{
		"labels": {labelsNamespace, `<labels team="shop"/>`}, "other": {"https://example.com/other", `<labels team="bank"/>`},
	} {
		if err := d.Keeper.DomainSetMetadata(ref, int32(libvirt.DomainMetadataElement), libvirt.OptString{element[1]},
			libvirt.OptString{key}, libvirt.OptString{element[0]}, libvirt.DomainAffectConfig); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		attach     providers.Attachable
		restricted bool
	}{
		{providers.Attachable{}, true},
		{providers.Attachable{Names: []string{"web-*"}, Labels: []string{"team=bank"}}, true},
		{providers.Attachable{Names: []string{ref.Name}}, false},
		{providers.Attachable{Labels: []string{"team=shop"}}, false},
	} {
		p.hosts[testHost].settings.Attach = c.attach
		for _, name := range []string{id, ref.Name} {
			if m, err := p.Inspect(t.Context(), "", name); err != nil || m.Restricted != c.restricted || m.Instance != "" {
				t.Errorf("with %+v: %+v, error %v", c.attach, m, err)
			}
		}
	}
}
