package manifest

import (
	"slices"
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAManifestDoesNotSeeAnOverride(t *testing.T) {
	d := parseOne(t, "kind: Group\nmetadata: {name: web}\nspec: {minSize: 1, desiredCapacity: 3, maxSize: 4}")
	d.ApplyDesired = true
	server := &pb.Group{
		Name: "namespaces/default/groups/web", MinSize: new(int32(1)), MaxSize: new(int32(4)), DesiredCapacity: new(int32(20)),
		Override: &pb.Group_Override{MinSize: new(int32(20)), MaxSize: new(int32(20)), ReturnCapacity: new(int32(3))},
	}
	if changes := d.Changes(server); changes != nil {
		t.Errorf("changes %v", changes)
	}
	if text, err := Write(Kind{Name: "Group"}, server); err != nil || strings.Contains(string(text), "20") {
		t.Errorf("the export is %s, %v", text, err)
	}
	server.Override.ReturnCapacity = new(int32(2))
	if changes := d.Changes(server); !slices.Equal(changes, []string{"desired_capacity"}) {
		t.Errorf("with another size to return to: changes %v", changes)
	}
}
