package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// fakeEngines has the volumes of the hosts that respond.
type fakeEngines map[string][]v1.HostVolume

func (fakeEngines) HasVolumes(string) bool { return true }

func (e fakeEngines) ListVolumes(_ context.Context, _, host string, _ bool) ([]v1.HostVolume, error) {
	volumes, responds := e[host]
	if !responds {
		return nil, errors.New("dial 192.0.2.7: refused")
	}
	return volumes, nil
}

func (e fakeEngines) DeleteVolume(_ context.Context, _, host string, volume v1.HostVolume) error {
	e[host] = slices.DeleteFunc(slices.Clone(e[host]), func(v v1.HostVolume) bool { return v.Name == volume.Name })
	return nil
}

func (fakeEngines) MeasureHost(context.Context, string, string) (v1.HostUsage, bool) {
	return v1.HostUsage{CPUPercent: 40, MemoryUsedBytes: 1 << 30, MemoryTotalBytes: 4 << 30}, true
}

func (fakeEngines) Disks() []explain.Disk { return nil }

func (fakeEngines) Problems() map[string][]string { return nil }

func (fakeEngines) PrivatePorts() map[string]explain.PrivatePorts { return nil }

func (fakeEngines) WithoutLiveRestore() map[string][]string { return nil }

func (fakeEngines) Remarks() map[autoscaling.InstanceID]explain.Remark { return nil }

func (fakeEngines) TemplateWarnings(*autoscaling.Template) []string { return nil }

func someVolumes() (volumes []v1.HostVolume) {
	for n := range 6 {
		volumes = append(volumes, v1.HostVolume{Name: fmt.Sprint("v", n), SizeBytes: new(int64(n % 4))})
	}
	return volumes
}

func TestCallersSeeOnlyTheVolumesOfTheirGroups(t *testing.T) {
	engines := fakeEngines{}
	c := rpctest.Start(t, 1, withAuth, func(cfg *rpctest.Config) { cfg.V1.Engines = engines })
	channel := c.Nodes[0].Server.Channel()
	api, root := rpctest.NewClients(channel), as("admin@*")
	rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(root, &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: rpctest.SimConfiguration(),
	}))
	rpctest.OK[*pb.Group](t)(api.CreateGroup(root, &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: "web", Group: &pb.Group{
		MinSize: new(int32(0)), MaxSize: new(int32(1)), Configuration: &pb.Group_ConfigurationReference{Name: "web"},
	}}))
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1"})
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h2"})
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "away", Host: "h2", Group: tx.GroupByID("default", "web").UID})
		return nil
	})
	cluster := string(c.Nodes[0].View().Cluster().ID)
	own := v1.VolumeUser{Name: "as-i-1", Cluster: cluster, Group: rpctest.Web, Instance: "i-1"}
	secret := v1.VolumeUser{Name: "as-i-2", Cluster: cluster, Group: "namespaces/other/groups/secret", Instance: "i-2"}
	stranger := v1.VolumeUser{Name: "as-i-3", Cluster: "another", Group: rpctest.Web, Instance: "i-3"}
	engines["h1"] = []v1.HostVolume{
		{Name: "kept", KeptFor: rpctest.Web},
		{Name: "own-1", EphemeralPath: "/cache", Users: []v1.VolumeUser{own}},
		{Name: "own-2", EphemeralPath: "/cache", Users: []v1.VolumeUser{own}},
		{Name: "secret-1", EphemeralPath: "/cache", Users: []v1.VolumeUser{secret}},
		{Name: "strange-1", EphemeralPath: "/other", Users: []v1.VolumeUser{stranger}},
		{Name: "shared", LastGroup: secret.Group, Users: []v1.VolumeUser{own, secret, stranger}},
		{Name: "theirs", Users: []v1.VolumeUser{secret}},
		{Name: "unused", Users: []v1.VolumeUser{stranger}},
	}
	for _, test := range []struct{ grant, parent, want string }{
		{"viewer@*", "namespaces/-", "away@h2 kept@h1 shared@h1 as-i-1 as-i-2 as-i-3 theirs@h1 as-i-2 unused@h1 as-i-3"},
		{"viewer@*", rpctest.Namespace, "away@h2 kept@h1 shared@h1 as-i-1 as-i-2 as-i-3"},
		{"viewer@default", "namespaces/-", "away@h2 kept@h1 shared@h1 as-i-1"},
		{"viewer@default/web", rpctest.Namespace, "away@h2 kept@h1 shared@h1 as-i-1"},
		{"viewer@default/api", rpctest.Namespace, ""},
	} {
		list := rpctest.OK[*pb.ListVolumesResponse](t)(
			pb.NewVolumeServiceClient(channel).ListVolumes(as(test.grant), &pb.ListVolumesRequest{Parent: test.parent}))
		var words []string
		for _, v := range list.Volumes {
			words = append(words, v.Id+"@"+v.Host)
			for _, u := range v.Users {
				words = append(words, u.Container)
			}
			if v.Unreachable != (v.Host == "h2") {
				t.Errorf("%s: %v", test.grant, v)
			}
		}
		if got := strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " "); got != test.want {
			t.Errorf("%s lists %s: %s, want %s", test.grant, test.parent, got, test.want)
		}
		if len(list.UnreachableHosts) != 1 || list.UnreachableHosts[0].Name != "hosts/sim/h2" {
			t.Errorf("%s: unreachable hosts %v", test.grant, list.UnreachableHosts)
		}
		for name, want := range map[string]bool{"own-1": test.want != "", "own-2": false, "strange-1": false} {
			if strings.Contains(fmt.Sprint(list.EphemeralVolumes), name) != want {
				t.Errorf("%s: ephemeral volumes %v", test.grant, list.EphemeralVolumes)
			}
		}
		for _, hidden := range []string{"secret", "i-2", "192.0.2.7"} {
			if strings.Contains(list.String(), hidden) != (test.grant == "viewer@*") {
				t.Errorf("%s lists %s, about %q: %v", test.grant, test.parent, hidden, list)
			}
		}
	}
}

func TestVolumesAreListedOverREST(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Engines = fakeEngines{"h1": someVolumes()} })
	c.Do(func(tx *fsm.Tx) error { tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1"}); return nil })
	response := httptest.NewRecorder()
	c.Nodes[0].HTTP.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://localhost/v1/namespaces/-/volumes?filter=size_bytes%3D3", nil))
	if body := response.Body.String(); response.Code != http.StatusOK || !strings.Contains(body, `"v3"`) || strings.Contains(body, `"v2"`) {
		t.Errorf("%d: %s", response.Code, body)
	}
}

func TestVolumesAreChangedOverREST(t *testing.T) {
	engines := fakeEngines{"h1": {{Name: "old_1.x"}}}
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Engines = engines })
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1"})
		return nil
	})
	const volume = "http://localhost/v1/namespaces/default/volumes/old_1.x"
	for _, test := range []struct {
		method, verb, body string
		isRefused          bool // no group follows the volume
	}{
		{http.MethodPost, ":move", `{"host": "h1"}`, true},
		{http.MethodPost, ":cancelMove", `{}`, true},
		{http.MethodDelete, "", "", false},
	} {
		response := httptest.NewRecorder()
		c.Nodes[0].HTTP.ServeHTTP(response, httptest.NewRequest(test.method, volume+test.verb, strings.NewReader(test.body)))
		isRefused := response.Code != http.StatusOK && strings.Contains(response.Body.String(), "volume old_1.x")
		if isRefused != test.isRefused {
			t.Errorf("%+v: %d: %s", test, response.Code, response.Body)
		}
	}
	if len(engines["h1"]) > 0 {
		t.Error("the volume was not deleted")
	}
}

func TestHostsAreMeasuredOnlyOnRequest(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Engines = fakeEngines{} })
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1"})
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h2", Missing: true})
		return nil
	})
	hosts := pb.NewHostServiceClient(c.Nodes[0].Server.Channel())
	for measures, want := range map[bool]int32{false: 0, true: 1024} {
		list := rpctest.OK[*pb.ListHostsResponse](t)(hosts.ListHosts(t.Context(), &pb.ListHostsRequest{MeasureUsage: measures}))
		if list.Hosts[0].Usage.GetMemoryUsedMib() != want || list.Hosts[1].Usage != nil {
			t.Errorf("with measure_usage %t: %v", measures, list)
		}
	}
}

func TestEditorsDeleteOnlyTheVolumesOfTheirNamespace(t *testing.T) {
	engines := fakeEngines{"h1": {
		{Name: "own_1.x", KeptFor: rpctest.Web}, {Name: "theirs", KeptFor: "namespaces/other/groups/db"}, {Name: "unowned"},
	}}
	c := rpctest.Start(t, 1, withAuth, func(cfg *rpctest.Config) { cfg.V1.Engines = engines })
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1"})
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "lost", Host: "gone"})
		return nil
	})
	for _, test := range []struct {
		grant, volume string
		isDry         bool
		want          string
		left          int
	}{
		{"operator@*", "own_1.x", false, "PermissionDenied", 3},
		{"editor@default/web", "own_1.x", false, "PermissionDenied", 3},
		{"editor@*", "theirs", false, "NotFound", 3},
		{"editor@default", "unowned", false, "NotFound", 3},
		{"editor@default", "own_1.x", true, "<nil>", 3},
		{"editor@default", "own_1.x", false, "<nil>", 2},
		{"editor@default", "own_1.x", false, "<nil>", 2}, // with the same request id
		{"editor@*", "lost", false, "<nil>", 2},
		{"editor@*", "unowned", false, "<nil>", 1},
	} {
		_, err := pb.NewVolumeServiceClient(c.Nodes[0].Server.Channel()).DeleteVolume(as(test.grant), &pb.DeleteVolumeRequest{
			Name: rpctest.Namespace + "/volumes/" + test.volume, ValidateOnly: test.isDry, RequestId: test.volume,
		})
		if !strings.Contains(fmt.Sprint(err), test.want) || len(engines["h1"]) != test.left {
			t.Errorf("%+v: %v, and %d volumes are left", test, err, len(engines["h1"]))
		}
	}
	if home := c.Nodes[0].View().VolumeHome("sim", "lost"); home != nil {
		t.Errorf("the record stays: %+v", home)
	}
}
