package cluster

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestAMarkCountsForItsDirectoryOnly(t *testing.T) {
	tier.Long(t)
	s := &self{}
	s.open(&memoryIdentity{}, &identity{Node: "n1", Peers: map[string]remembered{"n2": {Directory: "old", Mark: 10}}})
	s.mark("n2", "old", 4581) // not stored yet when the node comes back without its data
	if r, _ := s.peer("n2"); r.Mark != 4581 {
		t.Fatalf("the mark is %d", r.Mark)
	}
	if err := s.change(func(id *identity) error {
		id.Peers["n2"] = remembered{Directory: "new", Admitted: 4649}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if r, _ := s.peer("n2"); r.Mark != 0 {
		t.Errorf("the new directory is held against entry %d of the one before", r.Mark)
	}
}
