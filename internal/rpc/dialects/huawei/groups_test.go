package huawei

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func mask(paths ...string) *fieldmaskpb.FieldMask { return &fieldmaskpb.FieldMask{Paths: paths} }

func TestConfigurationsReadBackAndShowDrift(t *testing.T) {
	f := newFixture(t)
	sent := []string{
		"'flavorRef':'s6.large.2'", "'imageRef':'v1'", "'key_name':'ops'", "'user_data':'aGk='", "'security_groups':[{'id':'sg'}]",
		"'disk':[{'disk_type':'SYS','size':40,'volume_type':'SSD'},{'disk_type':'DATA','iops':3000,'size':100,'volume_type':'SAS'}]",
		"'public_ip':{'eip':{'bandwidth':{'share_type':'PER','size':5},'ip_type':'5_bgp'}}",
	}
	f.want("POST scaling_configuration {'scaling_configuration_name':'base','instance_config':{"+strings.Join(sent, ",")+"}}", 200,
		"{'scaling_configuration_id':'base'}")
	f.want("GET scaling_configuration/base", 200, append(sent, "'tenant':'p1'", "'create_time':'2026-11-21T12:00:00Z'")...)

	name := rpctest.Namespace + "/configurations/base"
	native := rpctest.OK[*pb.Configuration](t)(f.api.GetConfiguration(t.Context(), &pb.GetConfigurationRequest{Name: name}))
	if native.GetCpuMillis() != 2000 || native.GetUserData() != "hi" || native.GetBandwidthMbps() != 5 || len(native.GetDisks()) != 1 ||
		!strings.Contains(native.GetDialectFields()["huawei"], `"Disk.1.Size":"40"`) {
		t.Errorf("the native configuration is %v", native)
	}
	rpctest.OK[*pb.Configuration](t)(f.api.UpdateConfiguration(t.Context(), &pb.UpdateConfigurationRequest{
		Configuration: &pb.Configuration{Name: name, CpuMillis: 500, BandwidthMbps: 9, Disks: []*pb.Disk{{SizeGib: 7}}},
		UpdateMask:    mask("cpu_millis", "bandwidth_mbps", "disks"),
	}))
	f.want("GET scaling_configuration/base", 200, "custom.500-4096", "'size':9", "'SSD'},{'disk_type':'DATA','size':7}]")

	f.want("PUT scaling_configuration/base {'instance_config':{'imageRef':'v2'}}", 204)
	f.want("POST scaling_configuration {'scaling_configuration_name':'other','instance_config':{'imageRef':'v1'}}", 200)
	f.want("GET scaling_configuration?image_id=v2", 200, "'total_number':1", "'base'", "'key_name':'ops'")
	f.want("GET scaling_configuration?scaling_configuration_name=the", 200, "'total_number':1", "'other'")
	f.want("DELETE scaling_configuration/other", 204)
	f.want("POST scaling_configurations {'scaling_configuration_id':['other','base']}", 404, "AS.1004")
	f.want("GET scaling_configuration", 200, "'scaling_configurations':[]")
}

func TestGroupsReadBackAndShowDrift(t *testing.T) {
	f := newFixture(t).withWeb(0)
	sent := []string{
		"'scaling_group_name':'shop'", "'scaling_configuration_id':'base'", "'min_instance_number':1", "'max_instance_number':4",
		"'desire_instance_number':2", "'cool_down_time':0", "'available_zones':['eu-de-02','eu-de-01']", "'vpc_id':'vpc'",
		"'lbaas_listeners':[{'pool_id':'pool-1','protocol_port':80,'weight':3}]", "'networks':[{'id':'net'}]", "'delete_volume':false",
		"'instance_terminate_policy':'OLD_CONFIG_NEW_INSTANCE'", "'multi_az_priority_policy':'PICK_FIRST'", "'description':'d'",
		"'health_periodic_audit_time':15", "'enterprise_project_id':'e1'", "'tags':[{'key':'team','value':'a'}]",
	}
	f.want("POST scaling_group {"+strings.Join(sent, ",")+"}", 200, "{'scaling_group_id':'shop'}")
	f.want("GET scaling_group/shop", 200, append(sent, "'scaling_group_status':'PAUSED'", "'scaling_configuration_name':'base'",
		"'health_periodic_audit_method':'ELB_AUDIT'", "'health_periodic_audit_grace_period':600", "'current_instance_number':0")...)
	g := f.group("shop")
	if g.GetZones()[0].GetZone() != "b" || g.GetBalancers()[0].GetPool() != "web" || !g.GetAttachedLast() ||
		!slices.Equal(g.GetPropagatedLabels(), []string{"team"}) || len(g.GetTerminationPolicies()) != 2 {
		t.Errorf("the native group is %v", g)
	}
	f.want("PUT scaling_group/shop {"+strings.Join(sent[:len(sent)-1], ",")+"}", 200)
	if f.group("shop").GetEtag() != g.GetEtag() {
		t.Error("an update with the same members has changed the group")
	}

	rpctest.OK[*pb.Group](t)(f.api.UpdateGroup(t.Context(), &pb.UpdateGroupRequest{
		UpdateMask: mask("zones", "balancers", "termination_policies"), Group: &pb.Group{
			Name: g.GetName(), Zones: []*pb.Group_Zone{{Zone: "a"}, {Zone: "c"}},
			Balancers:           []*pb.Group_Balancer{{Provider: "edge", Pool: "web", Port: 81, DrainTimeout: &durationpb.Duration{Seconds: 7}}},
			TerminationPolicies: []pb.Group_TerminationPolicy{pb.Group_RANDOM_SEEDED},
		},
	}))
	f.want("GET scaling_group/shop", 200, "['eu-de-01','c']", "'pool_id':'pool-1','protocol_port':81,'weight':1", "!instance_terminate_policy")

	// A classic listener has no port, so the configuration needs one.
	rpctest.OK[*pb.Configuration](t)(f.api.CreateConfiguration(t.Context(), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "served", Configuration: rpctest.SimConfiguration(),
	}))
	f.want("PUT scaling_group/shop {'lb_listener_id':'pool-1','description':'','health_periodic_audit_method':'NOVA_AUDIT',"+
		"'scaling_configuration_id':'served'}", 200)
	f.want("GET scaling_group/shop", 200, "'lb_listener_id':'pool-1'", "'lbaas_listeners':[]", "!description", "NOVA_AUDIT", "'vpc_id':'vpc'")
	if b := f.group("shop").GetBalancers(); len(b) != 1 || b[0].GetDrainTimeout().GetSeconds() != 7 {
		t.Errorf("the balancers are %v", b)
	}
	f.want("PUT scaling_group/shop {'lbaas_listeners':[]}", 200)
	f.want("GET scaling_group/shop", 200, "!pool-1")

	for query, want := range map[string][]string{
		"": {"shop", "web"}, "scaling_group_name=ho": {"shop"}, "scaling_group_status=INSERVICE": {"web"}, "scaling_group_status=ERROR": {},
		"enterprise_project_id=0": {"web"}, "enterprise_project_id=all_granted_eps": {"shop", "web"}, "scaling_configuration_id=x": {},
	} {
		if got := texts(f.want("GET scaling_group?"+query, 200), "scaling_group_id"); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("%q lists %q, want %q", query, got, want)
		}
	}
	page := f.want("GET scaling_group?start_number=1&limit=1", 200, "'total_number':2", "'start_number':1")
	if len(texts(page, "scaling_group_id")) != 1 {
		t.Errorf("the second page is %s", page)
	}
}

func TestRenamedGroupKeepsItsIDAndFreesItsName(t *testing.T) {
	f := newFixture(t).withWeb(0)
	f.want("PUT scaling_group/web {'scaling_group_name':'Old_Web'}", 200, "'web'")
	f.want("GET scaling_group/web", 200, "'scaling_group_name':'Old_Web'")
	id := texts(f.want("POST scaling_group {'scaling_group_name':'web'}", 200, "'web-"), "scaling_group_id")[0]
	f.want("GET scaling_group/"+id, 200, "'scaling_group_name':'web'", "'max_instance_number':0", "!scaling_configuration",
		"OLD_CONFIG_OLD_INSTANCE", "EQUILIBRIUM_DISTRIBUTE", "'cool_down_time':300")
	for _, name := range []string{"web", "Old_Web"} {
		f.want("POST scaling_group {'scaling_group_name':'"+name+"'}", 400, "AS.0022")
	}
}

func TestDeleteGroupNeedsForceForInstances(t *testing.T) {
	f := newFixture(t).withWeb(1)
	f.want("DELETE scaling_group/web", 400, "AS.1006")
	f.want("DELETE scaling_group/web?force_delete=yes", 204)
	f.want("GET scaling_group/web", 200, "DELETING", "'is_scaling':true")
	f.want("DELETE scaling_group/web?force_delete=true", 400, "AS.2033")
	f.Drive()
	f.Decide()
	f.want("GET scaling_group/web", 404, "AS.2007")
}

func TestTags(t *testing.T) {
	f := newFixture(t).withWeb(0)
	f.want("POST scaling_group {'scaling_group_name':'api','tags':[{'key':'a','value':'0'}]}", 200)
	const action = "POST scaling_group_tag/web/tags/action {'action':"
	f.want(action+"'create','tags':[{'key':'a','value':'1'},{'key':'b'},{'key':'c','value':'3'}]}", 204)
	f.want(action+"'update','tags':[{'key':'a','value':'2'}]}", 204)
	f.want(action+"'delete','tags':[{'key':'a','value':'1'},{'key':'c'}]}", 204)
	f.want("GET scaling_group_tag/web/tags", 200, "'tags':[{'key':'a','value':'2'},{'key':'b','value':''}]")
	f.want("GET scaling_group_tag/tags", 200, "{'key':'a','values':['0','2']}")
	if got := f.group("web").GetPropagatedLabels(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("the propagated labels are %q", got)
	}
}
