package docker

import (
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// database runs a container of another program, with a label and an unnamed volume.
func (d *daemon) database(t *testing.T) string {
	t.Helper()
	made, err := d.Client.ContainerCreate(t.Context(), client.ContainerCreateOptions{Name: "database", Config: &container.Config{
		Image: testImage, Cmd: []string{"/machine"}, Labels: map[string]string{"team": "shop"}, Volumes: map[string]struct{}{"/data": {}},
	}})
	if err == nil {
		_, err = d.Client.ContainerStart(t.Context(), made.ID, client.ContainerStartOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return made.ID
}

func TestContainersAreRestrictedUnlessTheSettingsAllowThem(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	id := d.database(t)
	for _, c := range []struct {
		attach     providers.Attachable
		restricted bool
	}{
		{providers.Attachable{}, true},
		{providers.Attachable{Names: []string{"web-*", id[:6] + "*"}, Labels: []string{"team=bank"}}, true},
		{providers.Attachable{Names: []string{"data*"}}, false},
		{providers.Attachable{Labels: []string{"team=shop"}}, false},
	} {
		s := &Settings{Hosts: map[string]Host{testHost: {Zone: "a", Endpoint: d.Endpoint()}}, Attach: c.attach}
		p, err := s.Open(providers.Dependencies{})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"database", id, id[:12]} {
			if m, err := p.(*Provider).Inspect(t.Context(), "", name); err != nil || m.ID != id || m.Restricted != c.restricted {
				t.Errorf("%s with %+v: %+v, error %v", name, c.attach, m, err)
			}
		}
	}
}

func TestOnlyAdoptedContainersLeaveTheirUnnamedVolumes(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	id := d.database(t)
	if _, err := d.Client.ContainerCommit(t.Context(), id, client.ContainerCommitOptions{Reference: "with-volume"}); err != nil {
		t.Fatal(err)
	}
	const adopter = "i-0000000000000000b"
	if _, err := p.Adopt(t.Context(), fence(1), providers.AdoptSpec{Instance: adopter, Host: testHost, MachineID: id}); err != nil {
		t.Fatal(err)
	}
	spec := specOf(testInstance)
	spec.Image = "with-volume"
	for instance, id := range map[string]string{adopter: id, testInstance: launch(t, p, spec).ID} {
		found, err := d.Client.ContainerInspect(t.Context(), id, client.ContainerInspectOptions{})
		if err != nil || len(found.Container.Mounts) != 1 {
			t.Fatalf("mounts %+v, error %v", found.Container.Mounts, err)
		}
		if err := p.Remove(t.Context(), fence(2), testHost, instance); err != nil || d.runs(t, id) {
			t.Fatalf("%s is not removed: %v", instance, err)
		}
		_, err = d.Client.VolumeInspect(t.Context(), found.Container.Mounts[0].Name, client.VolumeInspectOptions{})
		if kept := err == nil; kept != (instance == adopter) {
			t.Errorf("the volume of %s: kept %t, error %v", instance, kept, err)
		}
	}
}
