package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const webManifest = `kind: Configuration
metadata: {name: web}
spec: {provider: local, stopTimeout: 9s}
---
kind: Group
metadata: {name: web}
spec: {minSize: 2, maxSize: 8, configuration: {name: web}}
---
kind: Rule
metadata: {name: more, group: web}
spec: {simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 2}}
`

func writeManifest(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "web.yaml")
	if err := os.WriteFile(path, []byte(webManifest), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// beingDeleted makes the group web disappear after it was read a number of times.
func beingDeleted(reads int) *fake {
	f := newFake(webTier()...)
	f.resources[1].(*pb.Group).State = pb.Group_DELETING
	deletion := activity(webGroup, 46, pb.Activity_DELETE_GROUP, pb.Activity_IN_PROGRESS)
	f.resources = append(f.resources, deletion)
	f.answers["GetGroup"] = func(request proto.Message) (proto.Message, error) {
		if reads--; reads == 0 {
			_, _ = f.remove(nil, webGroup)
		}
		return f.get(request.(*pb.GetGroupRequest).Name)
	}
	f.answers["GetActivity"] = func(proto.Message) (proto.Message, error) {
		ended := proto.Clone(deletion).(*pb.Activity)
		ended.Status = pb.Activity_SUCCESSFUL
		return ended, nil
	}
	return f
}

func TestApplyRefusesAGroupThatIsBeingDeletedBeforeAnyChange(t *testing.T) {
	path := writeManifest(t)
	r := run(t, beingDeleted(-1), "", "apply", "-f", path)
	if r.code != 4 || r.out.Len() > 0 || !strings.Contains(r.err.String(), ":5: group web is being deleted (GROUP_DELETING); nothing was applied") {
		t.Errorf("exit code %d, output %q, stderr %q", r.code, r.out.String(), r.err.String())
	}
	for _, request := range r.fake.recorded() {
		if strings.HasPrefix(request, "Create") || strings.HasPrefix(request, "Update") {
			t.Errorf("sent %s", request)
		}
	}
}

func TestApplyWithWaitCreatesTheGroupWhenItIsGone(t *testing.T) {
	r := run(t, beingDeleted(3), "", "apply", "-f", writeManifest(t), "--wait")
	if want := "configuration/web updated\ngroup/web created\nrule/web/more created\n"; r.code != 0 || r.out.String() != want {
		t.Errorf("exit code %d, output %q, stderr %q", r.code, r.out.String(), r.err.String())
	}
}

// failingLate returns a server that refuses to update a group, which its dry runs do not foresee.
func failingLate() *fake {
	f := newFake(webTier()...)
	f.answers["UpdateGroup"] = func(m proto.Message) (proto.Message, error) {
		if request := m.(*pb.UpdateGroupRequest); request.ValidateOnly {
			return request.Group, nil
		}
		return nil, refused(codes.FailedPrecondition, "GROUP_PAUSED", "no")
	}
	return f
}

func TestApplyThatFailsNamesWhatWasNotApplied(t *testing.T) {
	f := failingLate()
	f.resources[1].(*pb.Group).MaxSize = proto.Int32(7)
	const other = "---\nkind: Group\nmetadata: {name: other}\nspec: {maxSize: 1}\n"
	r := run(t, f, webManifest+other, "apply", "-f", "-")
	if r.code != 4 || r.out.String() != "configuration/web updated\nrule/web/more created\n" ||
		!strings.Contains(r.err.String(), "\nnot applied: group/other (1 of 4); repeat the command to continue\nasctl: ") {
		t.Errorf("exit code %d, output %q, stderr %q", r.code, r.out.String(), r.err.String())
	}
}

func TestApplyCanBeRepeatedWithItsRequestID(t *testing.T) {
	f := failingLate()
	f.resources[1].(*pb.Group).MaxSize = proto.Int32(7)
	path, ids := writeManifest(t), map[string]string{}
	for _, want := range []int{4, 0} {
		if r := run(t, f, "", "apply", "-f", path, "--request-id", "deploy-17"); r.code != want {
			t.Errorf("exit code %d, want %d, stderr %q", r.code, want, r.err.String())
		}
		delete(f.answers, "UpdateGroup")
	}
	for _, request := range f.seen {
		change, ok := request.(interface{ GetRequestId() string })
		if !ok {
			continue
		}
		id, method := change.GetRequestId(), string(request.ProtoReflect().Descriptor().Name())
		if !strings.HasPrefix(id, "deploy-17.") || ids[id] != "" && ids[id] != method {
			t.Errorf("%s has the id %s, as %s", method, id, ids[id])
		}
		ids[id] = method
	}
}

func TestApplyWritesOneJSONDocument(t *testing.T) {
	r := run(t, newFake(webTier()...), "", "apply", "-f", writeManifest(t), "--jq", ".items[].name")
	want := "namespaces/default/configurations/web\n" + webGroup + "\n" + webGroup + "/rules/more\n"
	if r.code != 0 || r.out.String() != want {
		t.Errorf("exit code %d, output %q, stderr %q", r.code, r.out.String(), r.err.String())
	}
}

func TestADryRunOfDeletionGoesOnWhereTheGroupsStillUseSomething(t *testing.T) {
	f := newFake(webTier()...).answer("DeleteConfiguration", nil, refused(codes.FailedPrecondition, "IN_USE", "group web launches from it"))
	r := run(t, f, "", "delete", "-f", writeManifest(t), "--force", "--dry-run")
	want := "group/web deleted (dry run)\nconfiguration/web deleted, unless other groups use it (dry run)\n"
	if r.code != 0 || r.out.String() != want {
		t.Errorf("exit code %d, output %q, stderr %q", r.code, r.out.String(), r.err.String())
	}
}
