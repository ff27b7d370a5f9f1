package clouds

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func isAction(action string) func(*http.Request) bool {
	return func(r *http.Request) bool { return strings.Contains(bodyOf(r), "Action="+action+"&") }
}

func ec2Error(code, message string) *response {
	const form = "<Response><Errors><Error><Code>%s</Code><Message>%s</Message></Error></Errors><RequestID>1</RequestID></Response>"
	return &response{status: http.StatusBadRequest, body: fmt.Appendf(nil, form, code, message)}
}

func ec2Reservations(items string) *response {
	const form = "<DescribeInstancesResponse><reservationSet>%s</reservationSet></DescribeInstancesResponse>"
	return &response{status: http.StatusOK, body: fmt.Appendf(nil, form, items)}
}

// lagBehind has the proxy answer DescribeInstances with what moto showed so long ago. moto ignores client tokens, so only
// AS prevents twins.
func (m *moto) lagBehind(lag time.Duration) {
	type view struct {
		time    time.Time
		servers []ec2Instance
	}
	var mu sync.Mutex
	var views []view
	var watcher sync.WaitGroup
	m.t.Cleanup(watcher.Wait)
	watcher.Go(func() {
		for providers.Pause(m.t.Context(), time.Second) == nil {
			now := view{time.Now(), m.call("DescribeInstances").Listed}
			mu.Lock()
			views = append(views, now)
			mu.Unlock()
		}
	})
	m.proxy.answer(isAction("DescribeInstances"), func(r *http.Request) *response {
		mu.Lock()
		defer mu.Unlock()
		for len(views) > 1 && time.Since(views[1].time) >= lag {
			views = views[1:]
		}
		form, _ := url.ParseQuery(bodyOf(r))
		if len(views) == 0 || time.Since(views[0].time) < lag {
			return describe(nil, form)
		}
		return describe(views[0].servers, form)
	})
}

// describe answers a request for one id, or for one value of a tag.
func describe(servers []ec2Instance, form url.Values) *response {
	id, key := form.Get("InstanceId.1"), strings.TrimPrefix(form.Get("Filter.1.Name"), "tag:")
	var items string
	for _, s := range servers {
		tag := slices.Index(s.TagKeys, key)
		if s.ID == id || tag >= 0 && s.TagValues[tag] == form.Get("Filter.1.Value.1") {
			items += "<item><instancesSet><item>" + s.XML + "</item></instancesSet></item>"
		}
	}
	if id != "" && items == "" {
		return ec2Error("InvalidInstanceID.NotFound", "The instance ID '"+id+"' does not exist")
	}
	return ec2Reservations(items)
}

func TestCommandsOfAWSRentExactlyTheGroupFromACloudThatLags(t *testing.T) {
	tier.Soak(t, "clouds")
	shared := newMoto(t, 5103)
	for n, name := range []string{"one leader", "the leader is killed"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := shared.inAccount(t, 200_000_000_000+int64(n))
			m.lagBehind(45 * time.Second)
			m.proxy.answer(isAction("DescribeInstanceTypes"), func(*http.Request) *response { // moto takes long for all types
				return &response{status: http.StatusOK, body: []byte("<Response><instanceTypeSet/></Response>")}
			})
			env, _ := json.Marshal(m.env())
			r := start(t, fixture{
				Proxy: m.proxy, Machines: m.ids, Credentials: []string{motoKey}, Timeout: 2 * timeout,
				Provider:      fmt.Sprintf("{type: cli, commands: %s, env: %s}", m.file, env),
				Configuration: "image: " + motoImage + ", stopTimeout: 1s, instanceTypes: [{type: t3.small}]",
			})
			rented := func() int { return len(m.call("DescribeInstances").Listed) } // also the terminated ones
			if n == 1 {
				leader := r.leader()
				m.proxy.once(isAction("RunInstances"), func(forward func() *response) *response {
					defer leader.Kill() // before it learns the id
					return forward()
				})
			}
			began := time.Now()
			r.apply("web", 3, "")
			r.eventually("three are rented", func() (any, bool) { return rented(), rented() >= 3 })
			r.awaitMachines(r.inService("web", 3))
			t.Logf("in service after %s", time.Since(began))
			r.asctl("group", "delete", "web", "--force", "--yes")
			r.awaitMachines(nil)
			r.eventually("the group is gone", func() (any, bool) {
				out, err := r.try("", "group", "list")
				return out, err == nil && !strings.Contains(out, "web")
			})
			t.Logf("gone after %s", time.Since(began))
			if got := rented(); got != 3 || len(m.ids()) > 0 {
				t.Errorf("%d servers were rented, and %q are left", got, m.ids())
			}
		})
	}
}

func TestCommandsOfAWSUnderstandAnswersThatMotoLacks(t *testing.T) {
	tier.Soak(t, "clouds")
	m := newMoto(t, 5104)
	p := openPlatform(t, m.file, m.env())
	answer := func(action string, r *response) {
		m.proxy.once(isAction(action), func(func() *response) *response { return r })
	}
	answer("DescribeInstances", ec2Reservations(""))
	_, err := p.Get(t.Context(), "i-0123")
	contracttest.WantError(t, err, providers.NotFound)

	answer("DescribeInstances", ec2Reservations(`<item><instancesSet><item><instanceId>i-0123</instanceId>
		<instanceState><name>terminated</name></instanceState><stateReason><code>Client.VolumeLimitExceeded</code>
		<message>Volume limit exceeded</message></stateReason></item></instancesSet></item>`))
	_, err = p.Get(t.Context(), "i-0123")
	contracttest.WantError(t, err, providers.NotFound, "Volume limit exceeded")

	var tokens []string
	m.proxy.answer(isAction("RunInstances"), func(r *http.Request) *response {
		tokens = append(tokens, regexp.MustCompile(`ClientToken=([^&]{1,64})(&|$)`).FindStringSubmatch(bodyOf(r))[1])
		return ec2Error("UnfulfillableCapacity", "Unable to fulfill capacity due to your request configuration.")
	})
	for _, place := range [][2]string{{"t3.small", "us-east-1a"}, {"t3.small", "us-east-1a"}, {"t3.small", "us-east-1b"}, {"spot/t3.small", "us-east-1b"}} {
		spec := specWith(motoImage, place[0])("i-0123456789abcdef0")
		spec.Zone = place[1]
		_, err = p.Create(t.Context(), "as-"+spec.Instance, spec)
		contracttest.WantError(t, err, providers.OutOfCapacity)
	}
	if tokens[0] != tokens[1] || len(slices.Compact(slices.Clone(tokens))) != 3 {
		t.Errorf("the client tokens are %q", tokens)
	}

	s := m.call("RunInstances&MinCount=1&MaxCount=1&ImageId=" + motoImage).Changed[0]
	skips := m.proxy.always(func(r *http.Request) bool { return strings.Contains(bodyOf(r), "SkipOsShutdown=true") }, delay(0))
	server, err := p.Get(t.Context(), s.ID)
	check(t, err)
	check(t, p.Stop(t.Context(), server, true))
	if server, err = p.Get(t.Context(), s.ID); err != nil || !server.PoweredOff || skips.struck.Load() != 1 {
		t.Errorf("%+v, error %v, after %d requests that skip the shutdown", server, err, skips.struck.Load())
	}
}
