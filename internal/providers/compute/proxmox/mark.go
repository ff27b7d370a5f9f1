package proxmox

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// stage is how far a launch has come.
type stage string

const (
	cloned     stage = "cloned"
	configured stage = "configured"
	started    stage = "started"
)

// mark is the line of a description that says whose machine it is. People may write around it.
type mark struct {
	// VMID tells the machine from its copies, which have the same description.
	VMID int `json:"vmid"`
	// Origin is the instance for which it was created. It is set when the labels first change.
	Origin string `json:"origin,omitempty"`
	// Generation is its vmgenid, which changes when it is restored from a backup or a snapshot.
	Generation string `json:"generation,omitempty"`
	Stage      stage  `json:"stage"`
	// Node is where it was created. That node's tasks are lost when it leaves the cluster.
	Node string `json:"node,omitempty"`
	// EarlierStart is the last task that has started a former machine with this VMID.
	EarlierStart string            `json:"earlierStart,omitempty"`
	Provider     string            `json:"provider"`
	Address      string            `json:"address"`
	MemoryMiB    int               `json:"memoryMib"`
	Seed         string            `json:"seed"`
	Created      time.Time         `json:"created"`
	Labels       map[string]string `json:"labels"`
	StopTimeout  time.Duration     `json:"stopTimeout,omitempty"`
}

const markNotice = "AS manages this machine, and knows it by the next line. Do not change that line.\n\n"

var markLine = regexp.MustCompile(`as-machine: (\{.*\})`)

// markIn prefers the machine's own mark to those in notes that were copied from others. It returns zero if there is none.
func markIn(description string, vmid int) (best mark) {
	for _, found := range markLine.FindAllStringSubmatch(description, -1) {
		var m mark
		if json.NewDecoder(strings.NewReader(found[1])).Decode(&m) == nil && best.VMID != vmid {
			best = m
		}
	}
	return best
}

func (m mark) line() string {
	encoded, _ := json.Marshal(m) // plain data always encodes
	return "as-machine: " + string(encoded)
}

func (m mark) instance() string { return m.Labels[cloud.InstanceLabel] }

func (m mark) origin() string { return cmp.Or(m.Origin, m.instance()) }

// hasSame reports whether both have the same value of each label.
func (m mark) hasSame(other mark, labels ...string) bool {
	return !slices.ContainsFunc(labels, func(key string) bool { return m.Labels[key] != other.Labels[key] })
}

func (m mark) server(state cloud.State) cloud.Server {
	return cloud.Server{
		ID: fmt.Sprintf("%d-%s", m.VMID, m.origin()), Labels: m.Labels, State: state,
		Addresses: []string{m.Address}, CreateTime: m.Created,
	}
}

// splitID returns the parts of a server's id. It has the first instance, since a VMID is used again after a deletion.
func splitID(id string) (vmid int, instance string) {
	number, instance, _ := strings.Cut(id, "-")
	vmid, _ = strconv.Atoi(number)
	return vmid, instance
}

// vmidOf derives the id of an instance's machine, so that of all attempts to create it only one succeeds.
func (s *Settings) vmidOf(instance string) int {
	first, last := s.vmidRange()
	sum := sha256.Sum256([]byte(instance))
	return first + int(binary.BigEndian.Uint64(sum[:])%uint64(last-first+1))
}
