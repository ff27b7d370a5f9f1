package assess

import (
	"net/netip"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// DescribeOverlap names a host that assigns the same addresses as h; "" if there is none. That does no harm between hosts
// whose machines are all reached at the hosts' addresses.
func DescribeOverlap(r fsm.Reader, h *autoscaling.Host) note.Note {
	ours := networksOf(h)
	if len(ours) == 0 {
		return ""
	}
	for other := range r.Hosts("") {
		if other.Provider == h.Provider && other.ID == h.ID || other.Store == h.Store || h.SharedAddress && other.SharedAddress {
			continue
		}
		for _, theirs := range networksOf(other) {
			for _, network := range ours {
				if network.Overlaps(theirs) {
					return note.NetworksOverlap(network.String(), theirs.String(), other.Provider+"/"+other.ID)
				}
			}
		}
	}
	return ""
}

func networksOf(h *autoscaling.Host) (networks []netip.Prefix) {
	if h.Missing {
		return nil
	}
	for text := range strings.FieldsSeq(h.Networks) {
		if network, err := netip.ParsePrefix(text); err == nil {
			networks = append(networks, network)
		}
	}
	return networks
}
