package clouds

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

const (
	motoServer        = "/opt/moto/bin/moto_server"
	motoAccountHeader = "X-Moto-Account-Id"
	motoImage         = "ami-12c6146b"
	// motoKey is the secret key of the tests. moto checks no signature.
	motoKey = "secret-key-of-the-tests"
)

// moto imitates EC2 on loopback.
type moto struct {
	t         *testing.T
	url, file string
	account   string
	proxy     *proxy
}

func newMoto(t *testing.T, port int) *moto {
	t.Parallel()
	lxdtest.Need(t) // only then do the tests have a network namespace of their own
	aws := cmp.Or(os.Getenv("AS_CLIENTS"), "/opt/aws-clients") + "/bin/aws"
	contracttest.NeedProgram(t, aws, "aws-clients")
	contracttest.NeedProgram(t, motoServer, "moto")
	server := exec.Command(motoServer, "--host", "127.0.0.1", "--port", fmt.Sprint(port))
	server.Env = []string{"AWS_EC2_METADATA_DISABLED=true"}
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, server.Start())
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})
	m := &moto{t: t, url: fmt.Sprintf("http://127.0.0.1:%d", port), account: "123456789012"}
	m.file = commandsFile(t, "aws", "program: aws", "program: "+aws)
	m.proxy = newProxy(t, m.url)
	(&rig{T: t}).eventually("moto listens", func() (any, bool) {
		got, err := http.Get(m.url + "/moto-api/")
		return err, err == nil && got.Body.Close() == nil
	})
	m.instances("") // the first request takes long
	return m
}

// inAccount returns a view of another account, which the proxy names in each request.
func (m *moto) inAccount(t *testing.T, number int64) *moto {
	other := &moto{t: t, url: m.url, file: m.file, account: fmt.Sprint(number), proxy: newProxy(t, m.url)}
	other.proxy.header = http.Header{motoAccountHeader: {other.account}}
	return other
}

func (m *moto) env() map[string]string {
	return map[string]string{
		"AWS_ENDPOINT_URL": m.proxy.URL, "AWS_EC2_METADATA_DISABLED": "true", "AWS_REGION": "us-east-1", "AWS_MAX_ATTEMPTS": "1",
		"AWS_ACCESS_KEY_ID": "tests", "AWS_SECRET_ACCESS_KEY": motoKey, "HOME": m.t.TempDir(),
	}
}

type ec2Instance struct {
	ID        string   `xml:"instanceId"`
	State     string   `xml:"instanceState>name"`
	Type      string   `xml:"instanceType"`
	Lifecycle string   `xml:"instanceLifecycle"`
	TagKeys   []string `xml:"tagSet>item>key"`
	TagValues []string `xml:"tagSet>item>value"`
	XML       string   `xml:",innerxml"`
}

type ec2Response struct {
	Listed   []ec2Instance `xml:"reservationSet>item>instancesSet>item"`
	Changed  []ec2Instance `xml:"instancesSet>item"`
	UserData string        `xml:"userData>value"`
}

// call calls EC2 without the program and the proxy.
func (m *moto) call(action string) (r ec2Response) {
	request, err := http.NewRequest(http.MethodPost, m.url, strings.NewReader("Version=2016-11-15&Action="+action))
	check(m.t, err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=tests/20300131/us-east-1/ec2/aws4_request, Signature=0")
	request.Header.Set(motoAccountHeader, m.account)
	got, err := http.DefaultClient.Do(request)
	check(m.t, err)
	defer got.Body.Close()
	body, _ := io.ReadAll(got.Body)
	if got.StatusCode != http.StatusOK || xml.Unmarshal(body, &r) != nil {
		m.t.Errorf("%s: %s %s", action, got.Status, body)
	}
	return r
}

// instances returns those that are not terminated.
func (m *moto) instances(filter string) []ec2Instance {
	return slices.DeleteFunc(m.call("DescribeInstances"+filter).Listed, func(i ec2Instance) bool { return i.State == "terminated" })
}

func (m *moto) ids() (ids []string) {
	for _, i := range m.instances("") {
		ids = append(ids, i.ID)
	}
	return ids
}

func (m *moto) idOf(instance string) string {
	return m.instances("&Filter.1.Name=tag:Name&Filter.1.Value.1=" + cloud.Name(instance))[0].ID
}

func TestCommandsOfAWSKeepTheContract(t *testing.T) {
	tier.Soak(t, "clouds")
	shared := newMoto(t, 5101)
	var accounts atomic.Int64
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		t.Parallel()
		m := shared.inAccount(t, 100_000_000_000+accounts.Add(1))
		return contracttest.ComputeFixture{
			Provider: openCommands(t, m.file, m.env()), Spec: specWith(motoImage, "t3.small"), Machines: 3,
			Invalid: []providers.MachineSpec{
				{Image: motoImage},
				{Image: "file:///etc/passwd", InstanceType: "t3.small"},
				{Image: motoImage, InstanceType: "t3.small", Config: []byte(`{"vm": true}`)},
			},
			Reopen:  func() providers.Compute { return openCommands(t, m.file, m.env()) },
			Crash:   func(instance string) { m.call("StopInstances&InstanceId.1=" + m.idOf(instance)) },
			PowerOn: func(instance string) { m.call("StartInstances&InstanceId.1=" + m.idOf(instance)) },
			Outside: func() string {
				const tags = "&TagSpecification.1.ResourceType=instance&TagSpecification.1.Tag.1.Key=team&TagSpecification.1.Tag.1.Value=shop"
				return m.call("RunInstances&MinCount=1&MaxCount=1&ImageId=" + motoImage + tags).Changed[0].ID
			},
			Runs:     func(id string) bool { return m.instances("&InstanceId.1=" + id)[0].State == "running" },
			Describe: func(id string) string { return fmt.Sprint(m.instances("&InstanceId.1=" + id)) },
		}
	})
}

func TestCommandsOfAWSFallBackFromASpotTypeThatIsSoldOut(t *testing.T) {
	tier.Soak(t, "clouds")
	m := newMoto(t, 5102)
	c, err := openCommands(t, m.file, m.env()).Catalog(t.Context())
	if got := c.Type("spot/t3.medium", ""); got.CPUMillis != 2000 || got.MemoryMiB != 4096 {
		t.Errorf("the catalog has %+v, error %v", got, err)
	}
	m.proxy.always(func(r *http.Request) bool { return strings.Contains(bodyOf(r), "Action=StopInstances") }, func(func() *response) *response {
		t.Error("a spot instance was stopped, which EC2 refuses")
		return nil
	})
	// moto has no end of capacity, so the proxy answers as EC2 does.
	soldOut := m.proxy.always(func(r *http.Request) bool {
		form := bodyOf(r)
		return strings.Contains(form, "MarketType=spot") && strings.Contains(form, "InstanceType=t3.small")
	}, func(func() *response) *response {
		return &response{status: http.StatusInternalServerError, body: []byte(`<Response><Errors><Error>
			<Code>InsufficientInstanceCapacity</Code><Message>There is no Spot capacity available that matches your request.</Message>
			</Error></Errors><RequestID>1</RequestID></Response>`)}
	})
	env, _ := json.Marshal(m.env())
	userData, _ := json.Marshal(strings.NewReplacer("\u0085", "\r", "\u007f", "").Replace(oddUserData))
	r := start(t, fixture{
		Proxy: m.proxy, Machines: m.ids, Credentials: []string{motoKey},
		Provider: fmt.Sprintf("{type: cli, commands: %s, env: %s, prices: {spot/t3.medium: 0.013}, currency: USD}", m.file, env),
		Configuration: fmt.Sprintf("image: %s, stopTimeout: 1s, userData: %s, "+
			"instanceTypes: [{type: spot/t3.small}, {type: spot/t3.medium}, {type: t3.small}]", motoImage, userData),
	})
	r.apply("web", 2, "")
	r.awaitMachines(r.inService("web", 2))
	for _, i := range m.instances("") {
		arrived, err := base64.StdEncoding.DecodeString(m.call("DescribeInstanceAttribute&Attribute=userData&InstanceId=" + i.ID).UserData)
		quoted, _ := json.Marshal(string(arrived))
		if i.Type != "t3.medium" || i.Lifecycle != "spot" || string(quoted) != string(userData) || soldOut.struck.Load() == 0 {
			t.Errorf("%+v has the user data %s, error %v", i, quoted, err)
		}
	}
	r.asctl("group", "delete", "web", "--force", "--yes")
	r.awaitMachines(nil)
}
