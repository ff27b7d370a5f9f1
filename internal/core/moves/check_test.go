package moves_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/providers"
)

func TestTheHostsDecideWhatIsCopied(t *testing.T) {
	type volumes = []providers.Volume
	files := providers.Volume{Name: "files", SizeBytes: new(int64(100))}
	below := func(name, outer string) providers.Volume {
		return providers.Volume{Name: name, Kept: &providers.KeptVolume{Below: outer}}
	}
	w := newWorld(t)
	w.group("web", sharing("files"), "files:/files", "conf:/etc:ro", "logs:/logs", "data:/db:ro")
	w.own("data", "h1", "default", "db")
	w.own("logs", "h2", "other", "web")
	w.moveUntil(autoscaling.MoveChecking, "files")
	own := []providers.VolumeUser{{Instance: string(w.instances("web")[0].ID), Running: true, Writable: true}}
	for _, test := range []struct {
		source, target volumes
		want           string
	}{
		{volumes{files, below("b", "a"), below("a", "files"), below("c", "x")}, nil, "{[a b files] [] 100} ."},
		{volumes{files, {Name: "conf"}, {Name: "logs"}}, nil, "{[conf files logs] [] 100} ."},
		{volumes{files, {Name: "conf"}}, volumes{{Name: "conf"}}, "{[files] [] 100} ."},
		{volumes{files, {Name: "unrecorded", Users: own}}, nil, "{[files unrecorded] [] 100} ."},
		{volumes{files}, volumes{files}, "{[files] [files] 200} ."},
		{volumes{files}, volumes{{Name: "files", Mark: providers.VolumeIncomplete}}, "{[files] [] 100} ."},
		{nil, nil, "h1 does not have the data"},
		{volumes{{Name: "logs"}}, volumes{files}, "h1 does not have the data"},
		{volumes{{Name: "files", Mark: providers.VolumeReplaced}}, volumes{files}, "h1 does not have the data"},
		{volumes{{Name: "files", SizeBytes: new(int64(1 << 30))}}, nil, "1024 MiB of free disk space, and needs 1088"},
		{volumes{{Name: "files", Users: []providers.VolumeUser{{Running: true}}}}, nil, "mounts volume files on host h1"},
		{volumes{files}, volumes{{Name: "files", Users: []providers.VolumeUser{{}}}}, "mounts volume files on host h2"},
		{volumes{files, {Name: "data"}}, nil, "data on host h1 belongs to a group"},
		{volumes{files, {Name: "logs"}}, volumes{{Name: "logs"}}, "logs on host h2 belongs to a group"},
	} {
		content, why := inspect.MoveCheck{
			Reader: w.View().Reader, Move: w.move(), Source: test.source, Target: test.target, FreeBytes: new(int64(1 << 30)),
		}.Judge()
		w.expect(fmt.Sprintf("%v %s.", content, why), test.want)
	}
}
