package clouds

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/test/tier"
)

// emptyGroup creates the group "web" for up to two instances.
func (r *rig) emptyGroup() {
	r.apply("web", 0, "")
	r.asctl("group", "update", "web", "--max", "2")
}

// onlyInstance waits until the machine alone serves in the group "web", and returns its instance.
func (r *rig) onlyInstance(machine string) (id string) {
	r.Helper()
	r.eventually(machine+" serves", func() (any, bool) {
		var list struct {
			Instances []struct{ Name, State, MachineID string }
		}
		err := r.leader().Get(r.Context(), "/v1/namespaces/default/groups/web/instances", &list)
		serving := 0
		for _, i := range list.Instances {
			if i.State == "IN_SERVICE" && i.MachineID == machine {
				id = i.Name[strings.LastIndex(i.Name, "/")+1:]
				serving++
			}
		}
		return list, err == nil && serving == 1
	})
	return id
}

func TestIncusAttachAndDetachOutliveTheirLeaders(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	f.Provider = strings.Replace(f.Provider, "{", "{attach: {names: [web-*]}, ", 1)
	lxc(t, s, "launch tiny web-1")
	describe := func() string {
		return lxc(t, s, "config show web-1") + lxc(t, s, "list web-1 --format=csv --columns=sp")
	}
	r := start(t, f)
	r.emptyGroup()
	before := describe()
	const relabel = "^PATCH /1.0/instances/web-1"
	r.killLeaderDuring(func() { r.asctl("instance", "attach", "web", "web-1") }, relabel)
	r.onlyInstance("web-1")
	r.killLeaderDuring(func() { r.asctl("group", "set-desired", "web", "0") }, relabel)
	r.eventually("it is released", func() (any, bool) {
		out, _ := r.try("", "instance", "released")
		return out, strings.Contains(out, "web-1")
	})
	if now := describe(); now != before {
		t.Errorf("the machine was\n%s\nand is\n%s", before, now)
	}
	r.asctl("instance", "attach", "web", "web-1", "--entrusted", "--wait")
	r.asctl("instance", "remove", "web/"+r.onlyInstance("web-1"), "--decrement", "--wait")
	if left := lxc(t, s, "list --format=csv"); left != "" {
		t.Errorf("left: %s", left)
	}
}

// post calls a dialect until it accepts. The nodes have no access control, and so verify no signature.
func (r *rig) post(path, body string, header map[string]string) {
	r.Helper()
	r.eventually(path+body, func() (any, bool) {
		request, err := http.NewRequest(http.MethodPost, "http://"+r.leader().HTTP+path, strings.NewReader(body))
		check(r.T, err)
		for key, value := range header {
			request.Header.Set(key, value)
		}
		got, err := http.DefaultClient.Do(request)
		check(r.T, err)
		defer got.Body.Close()
		text, _ := io.ReadAll(got.Body)
		return string(text), got.StatusCode < http.StatusMultipleChoices
	})
}

func TestHetznerAttachesAndDetachesThroughEachDialect(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := hetznerFixture(t)
	own := &hetznertest.Server{Server: schema.Server{ID: 7, Name: "web-1", Status: "running", Labels: map[string]string{"team": "shop"}}}
	own.PublicNet.IPv4.IP = "127.9.0.7"
	api.With(func(p *hetznertest.Project) { p.Servers = append(p.Servers, own) })
	f.Provider = strings.Replace(f.Provider, "{", "{attach: {labels: [team=shop]}, ", 1)
	f.Others = "dialects: {enabled: [aws, ess, huawei], compute: cloud}"
	r := start(t, f)
	r.emptyGroup()
	now := time.Now().UTC()
	date := now.Format("20060102T150405Z")
	aws := func(form string) {
		r.post("/", "Version=2011-01-01&AutoScalingGroupName=web&"+form, map[string]string{
			"X-Amz-Date": date, "Content-Type": "application/x-www-form-urlencoded",
			"Authorization": "AWS4-HMAC-SHA256 Credential=any/" + date[:8] +
				"/us-east-1/autoscaling/aws4_request, SignedHeaders=host;x-amz-date, Signature=00",
		})
	}
	ess := func(action, id string) {
		r.post("/?ScalingGroupId=asg-web&InstanceIds.1="+id, "", map[string]string{
			"x-acs-action": action, "x-acs-version": "2022-02-22", "x-acs-date": now.Format(time.RFC3339), "x-acs-signature-nonce": action,
			"Authorization": "ACS3-HMAC-SHA256 Credential=any," +
				"SignedHeaders=host;x-acs-action;x-acs-date;x-acs-signature-nonce;x-acs-version,Signature=00",
		})
	}
	huawei := func(action, id string) {
		r.post("/autoscaling-api/v1/p1/scaling_group_instance/web/action", fmt.Sprintf(`{"action": %q, "instances_id": [%q]}`, action, id),
			map[string]string{"X-Sdk-Date": date, "Authorization": "SDK-HMAC-SHA256 Access=any, SignedHeaders=x-sdk-date, Signature=00"})
	}
	server := func() (state string) {
		api.With(func(*hetznertest.Project) { state = fmt.Sprint(own.Status, own.Labels) })
		return state
	}
	before := server()
	for _, d := range []struct {
		attach   func()
		detach   func(instance string)
		entrusts bool
	}{
		{
			func() { aws("Action=AttachInstances&InstanceIds.member.1=7") },
			func(id string) {
				aws("Action=DetachInstances&ShouldDecrementDesiredCapacity=true&InstanceIds.member.1=" + id)
			}, true,
		},
		{func() { ess("AttachInstances", "web-1") }, func(id string) { ess("DetachInstances", id) }, false},
		{func() { huawei("ADD", "web-1") }, func(id string) { huawei("REMOVE", id) }, false},
	} {
		d.attach()
		id := r.onlyInstance("7")
		if state := server(); !strings.Contains(state, id) || strings.Contains(state, "as.entrusted") != d.entrusts {
			t.Errorf("attached as %s: %s", id, state)
		}
		d.detach(id)
		r.eventually("the server is as it was", func() (any, bool) { return server(), server() == before })
	}
}
