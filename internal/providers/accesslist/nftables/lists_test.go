package nftables

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// nft runs the program of the same name, which sees the firewall as an administrator does.
func nft(t *testing.T, command string) string {
	t.Helper()
	out, err := exec.Command("nft", "-j", command).CombinedOutput()
	if err != nil {
		t.Fatalf("nft %s: %v: %s", command, err, out)
	}
	return string(out)
}

var lists = map[string]List{
	"web":     {Family: "inet", Table: "filter", Set: "as_web", Set6: "as_web6"},
	"cache":   {Family: "inet", Table: "filter", Set: "as_cache"},
	"small":   {Family: "inet", Table: "filter", Set: "as_small"},
	"ranges":  {Family: "inet", Table: "filter", Set: "as_ranges"},
	"no-set":  {Family: "inet", Table: "filter", Set: "as_none"},
	"no-room": {Family: "inet", Table: "nothing", Set: "as_web"},
}

// fresh returns a provider on new sets.
func fresh(t *testing.T) *Lists {
	t.Helper()
	nft(t, `flush ruleset
		table inet filter {
			set as_web { type ipv4_addr; }
			set as_web6 { type ipv6_addr; }
			set as_cache { type ipv4_addr; }
			set as_small { type ipv4_addr; size 2; }
			set as_ranges { type ipv4_addr; flags interval; }
		}`)
	return &Lists{lists}
}

// elements returns the elements of a set with their comments, as nft shows them.
func elements(t *testing.T, set string) []providers.Entry {
	t.Helper()
	var answer struct {
		Nftables []struct {
			Set struct {
				Elem []json.RawMessage
			}
		}
	}
	if err := json.Unmarshal([]byte(nft(t, "list set inet filter "+set)), &answer); err != nil {
		t.Fatal(err)
	}
	var entries []providers.Entry
	for _, raw := range answer.Nftables[1].Set.Elem {
		var plain string
		var commented struct{ Elem struct{ Val, Comment string } }
		if json.Unmarshal(raw, &plain) == nil {
			entries = append(entries, providers.Entry{Address: plain})
		} else if err := json.Unmarshal(raw, &commented); err != nil {
			t.Fatalf("element %s: %v", raw, err)
		} else {
			entries = append(entries, providers.Entry{Address: commented.Elem.Val, Instance: commented.Elem.Comment})
		}
	}
	return entries
}

func TestContract(t *testing.T) {
	tier.Real(t)
	contracttest.AccessList(t, func(t *testing.T) contracttest.AccessListFixture {
		return contracttest.AccessListFixture{
			Provider: fresh(t), List: "web", OtherList: "cache", Missing: "no-set",
			Entries: func(t *testing.T, list string) []providers.Entry {
				entries := elements(t, "as_"+list)
				for i := range entries {
					entries[i].Instance = strings.TrimPrefix(entries[i].Instance, "as contract ")
				}
				return entries
			},
			Reopen: func(t *testing.T) providers.AccessList { return &Lists{lists} },
		}
	})
}

func fence(epoch uint64) providers.Fence {
	return providers.Fence{Cluster: "c-1", Incarnation: "first", Epoch: epoch}
}

func set(t *testing.T, l *Lists, list string, entries ...providers.Entry) {
	t.Helper()
	if err := l.SetEntries(t.Context(), fence(1), list, entries); err != nil {
		t.Fatal(err)
	}
}

func wantElements(t *testing.T, set string, want ...providers.Entry) {
	t.Helper()
	got := elements(t, set)
	order := func(a, b providers.Entry) int { return strings.Compare(a.Address, b.Address) }
	slices.SortFunc(got, order)
	slices.SortFunc(want, order)
	if !slices.Equal(got, want) {
		t.Errorf("set %s has %v, want %v", set, got, want)
	}
}

func TestElementsOfOthersAreUntouched(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	nft(t, `add element inet filter as_web { 10.0.0.1, 10.0.0.2 comment "office", 10.0.0.3 comment "as c-2 i-9" }`)
	foreign := []providers.Entry{
		{Address: "10.0.0.1"}, {Address: "10.0.0.2", Instance: "office"}, {Address: "10.0.0.3", Instance: "as c-2 i-9"},
	}
	set(t, l, "web", []providers.Entry{{Address: "10.0.0.2", Instance: "i-1"}, {Address: "10.0.0.4", Instance: "i-2"}}...)
	wantElements(t, "as_web", append(foreign, providers.Entry{Address: "10.0.0.4", Instance: "as c-1 i-2"})...)
	set(t, &Lists{lists}, "web") // also a provider that has added nothing itself knows its elements
	wantElements(t, "as_web", foreign...)
}

func TestEditsByHandAreRepaired(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	two := []providers.Entry{{Address: "10.0.0.1", Instance: "i-1"}, {Address: "10.0.0.2", Instance: "i-2"}}
	want := []providers.Entry{{Address: "10.0.0.1", Instance: "as c-1 i-1"}, {Address: "10.0.0.2", Instance: "as c-1 i-2"}}
	set(t, l, "web", two...)
	nft(t, "delete element inet filter as_web { 10.0.0.1 }")
	set(t, l, "web", two...)
	wantElements(t, "as_web", want...)
	nft(t, "delete table inet asctl")
	set(t, l, "web", two...)
	wantElements(t, "as_web", want...)
	fresh(t) // as when the firewall was loaded again
	set(t, l, "web", two...)
	wantElements(t, "as_web", want...)
}

func TestAddressPassesToAnotherInstance(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "web", providers.Entry{Address: "10.0.0.1", Instance: "i-1"})
	set(t, l, "web", providers.Entry{Address: "10.0.0.1", Instance: "i-2"})
	wantElements(t, "as_web", providers.Entry{Address: "10.0.0.1", Instance: "as c-1 i-2"})
}

func TestBothFamiliesAreWritten(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	both := []providers.Entry{{Address: "10.0.0.1", Instance: "i-1"}, {Address: "2001:db8::1", Instance: "i-1"}}
	set(t, l, "web", both...)
	wantElements(t, "as_web", providers.Entry{Address: "10.0.0.1", Instance: "as c-1 i-1"})
	wantElements(t, "as_web6", providers.Entry{Address: "2001:db8::1", Instance: "as c-1 i-1"})
	set(t, l, "cache", both...) // it has no set for IPv6, and the other address is enough
	wantElements(t, "as_cache", providers.Entry{Address: "10.0.0.1", Instance: "as c-1 i-1"})
	err := l.SetEntries(t.Context(), fence(1), "cache", []providers.Entry{both[1], {Address: "10.0.0.2", Instance: "i-2"}})
	contracttest.WantError(t, err, providers.InvalidConfiguration, "cache", "2001:db8::1", "set6")
	contracttest.WantRejected(t, err, []string{"2001:DB8:0::1"}, "10.0.0.2")
	wantElements(t, "as_cache", providers.Entry{Address: "10.0.0.2", Instance: "as c-1 i-2"})
}

// The scheduler lets leaving instances go if the list does not exist.
func TestAddressesLeaveOneSetIfTheOtherDoesNotExist(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	leaving := providers.Entry{Address: "10.0.0.1", Instance: "i-1"}
	staying := providers.Entry{Address: "10.0.0.2", Instance: "i-2"}
	set(t, l, "web", leaving, staying)
	nft(t, "delete set inet filter as_web6")
	for range 2 {
		err := l.SetEntries(t.Context(), fence(1), "web", []providers.Entry{staying})
		contracttest.WantError(t, err, providers.NotFound, "set as_web6 does not exist")
		wantElements(t, "as_web", providers.Entry{Address: "10.0.0.2", Instance: "as c-1 i-2"})
	}
}

func TestSetBelongsToOneList(t *testing.T) {
	tier.Real(t)
	s := Settings{Lists: map[string]List{
		"a": {Family: "inet", Table: "filter", Set: "as_web", Set6: "as_web6"},
		"b": {Family: "inet", Table: "filter", Set6: "as_web6"}, "c": {Family: "inet", Table: "other", Set: "as_web"},
	}}
	errs := s.Validate(1)
	if len(errs) != 1 || errs[0].Error() != "lists.b: set inet filter as_web6 already belongs to list a" {
		t.Errorf("mistakes %v", errs)
	}
}

func TestErrorsNameWhatIsWrong(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	contracttest.WantError(t, l.CheckList(t.Context(), "nothing"), providers.NotFound, `"nothing"`, "cache, no-room")
	contracttest.WantError(t, l.CheckList(t.Context(), "no-set"), providers.NotFound, "set as_none", "inet filter")
	contracttest.WantError(t, l.CheckList(t.Context(), "no-room"), providers.NotFound, "table inet nothing does not exist")
	contracttest.WantError(t, l.CheckList(t.Context(), "ranges"), providers.InvalidConfiguration, "as_ranges", "interval")
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "ranges", nil), providers.InvalidConfiguration, "as_ranges")
}

func TestFullSetTakesWhatFits(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	three := []providers.Entry{
		{Address: "10.0.0.1", Instance: "i-1"}, {Address: "10.0.0.2", Instance: "i-2"},
		{Address: "10.0.0.3", Instance: "i-3"},
	}
	set(t, l, "small", providers.Entry{Address: "10.0.0.3", Instance: "i-0"}, providers.Entry{Address: "10.0.0.9", Instance: "i-9"})
	for range 2 {
		err := l.SetEntries(t.Context(), fence(1), "small", three)
		contracttest.WantError(t, err, providers.QuotaExceeded, "small", "full")
		contracttest.WantRejected(t, err, []string{"10.0.0.2"}, "10.0.0.1", "10.0.0.3")
		wantElements(t, "as_small", providers.Entry{Address: "10.0.0.1", Instance: "as c-1 i-1"},
			providers.Entry{Address: "10.0.0.3", Instance: "as c-1 i-3"})
	}
	set(t, l, "small", three[:2]...)
	contracttest.WantError(t, l.CheckList(t.Context(), "small"), providers.QuotaExceeded, "as_small is full", "2 elements")
}

func TestWriterThatWasOvertakenChangesNothing(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "web", providers.Entry{Address: "10.0.0.1", Instance: "i-1"})
	f, err := open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer f.close()
	last, err := f.lastWriter("c-1", "web")
	if err != nil {
		t.Fatal(err)
	}
	if err := l.SetEntries(t.Context(), fence(2), "web", nil); err != nil {
		t.Fatal(err)
	}
	table := &nftables.Table{Name: "filter", Family: nftables.TableFamilyINet}
	late := []nftables.SetElement{{Key: []byte{10, 0, 0, 2}, Comment: "as c-1 i-2"}}
	err = errors.Join(f.change(&nftables.Set{Table: table, Name: "as_web"}, late, nil), f.replaceWriter(last, fence(1)))
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Flush(); !errors.Is(err, unix.ENOENT) {
		t.Errorf("got %v, want the element of the earlier write missing", err)
	}
	wantElements(t, "as_web")
}

// TestWithoutPrivilegeTheCapabilityIsNamed gives up the privilege in a process of its own.
func TestWithoutPrivilegeTheCapabilityIsNamed(t *testing.T) {
	tier.Real(t)
	if syscall.Geteuid() == 0 {
		fresh(t)
		cmd := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$")
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	l := &Lists{lists}
	contracttest.WantError(t, l.CheckList(t.Context(), "web"), providers.Unauthorized, "CAP_NET_ADMIN")
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "web", nil), providers.Unauthorized, "CAP_NET_ADMIN")
}

func BenchmarkThousandAddresses(b *testing.B) {
	l := &Lists{lists}
	sets := "flush ruleset; table inet filter { set as_web { type ipv4_addr; }; set as_web6 { type ipv6_addr; }; }"
	if out, err := exec.Command("nft", sets).CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	halves := [2][]providers.Entry{}
	for i := range 2000 {
		address := fmt.Sprintf("10.1.%d.%d", i/250, i%250)
		halves[i%2] = append(halves[i%2], providers.Entry{Address: address, Instance: fmt.Sprintf("i-%017x", i)})
	}
	for n := 0; b.Loop(); n++ { // each replaces all addresses
		if err := l.SetEntries(b.Context(), fence(1), "web", halves[n%2]); err != nil {
			b.Fatal(err)
		}
	}
}
