package clouds

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The services of tools/openstack/run.sh, in its network namespace.
const (
	keystone = "http://127.0.0.1:5000/v3"
	nova     = "http://127.0.0.1:8774/v2.1"
	glance   = "http://127.0.0.1:9292/v2"
	neutron  = "http://127.0.0.1:9696/v2.0"
)

// openStackUser calls the services without the provider and the proxy.
type openStackUser struct {
	t     *testing.T
	token string
}

type openStackObject struct {
	ID, Name, Status, Secret, Updated string
	Metadata                          map[string]string
	Tags                              []string
	KeyName                           string `json:"key_name"`
	DeviceID                          string `json:"device_id"`
	UserData                          []byte `json:"OS-EXT-SRV-ATTR:user_data"`
}

type openStackResponse struct {
	ID                                       string
	Project, User, Network, Server           openStackObject
	Credential                               openStackObject `json:"application_credential"`
	Roles, Services, Servers, Ports, Flavors []openStackObject
	SecurityGroups                           []openStackObject `json:"security_groups"`
	token                                    string
}

func (u openStackUser) call(method, url, format string, args ...any) (r openStackResponse) {
	u.t.Helper()
	request, err := http.NewRequest(method, url, strings.NewReader(fmt.Sprintf(format, args...)))
	check(u.t, err)
	request.Header = http.Header{
		"X-Auth-Token": {u.token}, "Content-Type": {"application/json"}, "X-Openstack-Nova-Api-Version": {"2.52"},
	}
	if strings.HasSuffix(url, "/file") {
		request.Header.Set("Content-Type", "application/octet-stream")
	}
	got, err := http.DefaultClient.Do(request)
	check(u.t, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	if err != nil || got.StatusCode >= 300 {
		u.t.Fatalf("%s %s: %s %s %v", method, url, got.Status, body, err)
	}
	if len(body) > 0 {
		check(u.t, json.Unmarshal(body, &r))
	}
	r.token = got.Header.Get("X-Subject-Token")
	return r
}

func loginToOpenStack(t *testing.T, name, password string) openStackUser {
	who := fmt.Sprintf(`"name": %q, "domain": {"id": "default"}`, name)
	return openStackUser{t, openStackUser{t: t}.call("POST", keystone+"/auth/tokens", `{"auth": {"scope": {"project": {%s}},
		"identity": {"methods": ["password"], "password": {"user": {%[1]s, "password": %q}}}}}`, who, password).token}
}

// openStackProject has an ordinary member, an image, a network, and a region whose Nova is behind the proxy.
type openStackProject struct {
	openStackUser
	admin                    openStackUser
	proxy                    *proxy
	name, password, file     string
	id, user, image, network string
}

func newOpenStackProject(t *testing.T) *openStackProject {
	if os.Getenv("OPENSTACK_TEST_URL") != keystone {
		t.Skip("needs OpenStack: make test-openstack")
	}
	admin := loginToOpenStack(t, "admin", "test")
	p := &openStackProject{
		admin: admin, proxy: newProxy(t, strings.TrimSuffix(nova, "/v2.1")),
		name: rand.Text(), password: rand.Text(), file: filepath.Join(t.TempDir(), "clouds.yaml"),
	}
	p.id = admin.call("POST", keystone+"/projects", `{"project": {"name": %q}}`, p.name).Project.ID
	p.user = admin.call("POST", keystone+"/users", `{"user": {"name": %q, "password": %q}}`, p.name, p.password).User.ID
	member := admin.call("GET", keystone+"/roles?name=member", "").Roles[0].ID
	admin.call("PUT", keystone+"/projects/"+p.id+"/users/"+p.user+"/roles/"+member, "")
	for kind, url := range map[string]string{
		"identity": keystone, // for the newest client
		"compute":  p.proxy.URL + "/v2.1", "image": strings.TrimSuffix(glance, "/v2"), "network": strings.TrimSuffix(neutron, "/v2.0"),
	} {
		admin.call("POST", keystone+"/endpoints", `{"endpoint": {"service_id": %q, "interface": "public", "region": %q, "url": %q}}`,
			admin.call("GET", keystone+"/services?type="+kind, "").Services[0].ID, p.name, url)
	}
	if len(admin.call("GET", nova+"/flavors", "").Flavors) == 0 {
		for name, ram := range map[string]int{"a": 1, "b": 1, "c": 1, "huge": 1 << 30, "m1.medium": 1024, "m1.small": 512} {
			admin.call("POST", nova+"/flavors", `{"flavor": {"id": "id-%s", "name": %[1]q, "ram": %d, "vcpus": 1, "disk": 1}}`, name, ram)
		}
	}
	p.openStackUser = loginToOpenStack(t, p.name, p.password)
	p.image, p.network = p.addImage("debian-12"), p.addNetwork("private", "10.1.0.0/24")
	p.usePassword(p.password)
	return p
}

func (p *openStackProject) addImage(name string) string {
	id := p.call("POST", glance+"/images", `{"name": %q, "disk_format": "raw", "container_format": "bare"}`, name).ID
	p.call("PUT", glance+"/images/"+id+"/file", "no system")
	return id
}

func (p *openStackProject) addNetwork(name, cidr string) string {
	id := p.call("POST", neutron+"/networks", `{"network": {"name": %q}}`, name).Network.ID
	p.call("POST", neutron+"/subnets", `{"subnet": {"network_id": %q, "ip_version": 4, "cidr": %q}}`, id, cidr)
	return id
}

// addServer creates a server with further fields, each after a comma.
func (p *openStackProject) addServer(name, fields string) string {
	id := p.call("POST", nova+"/servers", `{"server": {"name": %q, "imageRef": %q, "flavorRef": "id-a", "networks": "none" %s}}`,
		name, p.image, fields).Server.ID
	p.awaitStatus(id, "ACTIVE")
	return id
}

func (p *openStackProject) server(id string) openStackObject {
	return p.admin.call("GET", nova+"/servers/"+id, "").Server
}

func (p *openStackProject) awaitStatus(id, status string) {
	for deadline := time.Now().Add(timeout); p.server(id).Status != status; time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			p.t.Fatalf("%+v, want %s", p.server(id), status)
		}
	}
}

func (p *openStackProject) serversNamed(pattern string) (ids []string) {
	for marker := ""; ; marker = "&marker=" + ids[len(ids)-1] {
		page := p.call("GET", nova+"/servers?name="+pattern+marker, "").Servers
		if len(page) == 0 {
			return ids
		}
		for _, s := range page {
			ids = append(ids, s.ID)
		}
	}
}

// portOwners returns the server of each port.
func (p *openStackProject) portOwners() (ids []string) {
	for _, port := range p.call("GET", neutron+"/ports", "").Ports {
		ids = append(ids, port.DeviceID)
	}
	return ids
}

func (p *openStackProject) writeCloudsFile(auth string) {
	text := fmt.Sprintf("clouds: {openstack: {region_name: %q, auth: {auth_url: %q, %s}}}", p.name, keystone, auth)
	check(p.t, os.WriteFile(p.file, []byte(text), 0o600))
}

func (p *openStackProject) usePassword(password string) {
	p.writeCloudsFile(fmt.Sprintf("username: %q, project_name: %[1]q, domain_name: Default, password: %q", p.name, password))
}

func (p *openStackProject) useApplicationCredential() openStackObject {
	c := p.call("POST", keystone+"/users/"+p.user+"/application_credentials", `{"application_credential": {"name": %q}}`, rand.Text()).Credential
	p.writeCloudsFile(fmt.Sprintf("application_credential_id: %q, application_credential_secret: %q", c.ID, c.Secret))
	return c
}
