package data

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// All but nobodyMounts follow the name of a service.

const allowOverlap = "x-as: {group: {exclusive: false}}"

func dispose(target string) string { return fmt.Sprintf("x-as: {disposablePaths: [%s]}", target) }

func mountByName(m Mount) string {
	return fmt.Sprintf("mount %s:%s, and declare volumes: {%[1]s: {external: true}}", m.Volume, m.Path)
}

func cannotScale(m Mount) string {
	return strings.Join([]string{
		fmt.Sprintf("it has data in %s, which several containers would not have; choose one:", m),
		"to share it, all on one host: " + mountByName(m) + ", with " + allowOverlap,
		"if that content does not matter: " + dispose(m.Path),
		"to leave the volume behind: only " + allowOverlap,
	}, "\n  ")
}

func notChecked(hosts []string) string {
	return fmt.Sprintf("host %s does not respond; if it has a volume of the service's image, "+
		"the new containers run without it", strings.Join(hosts, ", "))
}

func noLongerMounts(m Mount, next *pb.Configuration) string {
	text := fmt.Sprintf("the files no longer mount %s, so it may run without that data", m)
	if other := volumeAt(next, m.Path); other != "" {
		text = fmt.Sprintf("volume %s takes the place of %s, and no data is copied", other, m)
	}
	if slices.Contains(disposablePaths(next), m.Path) {
		text = fmt.Sprintf("it gives up %s, which is now disposable", m)
	}
	return text
}

func keepsUnnamed(m Mount) string {
	return fmt.Sprintf("the files no longer mount %s; its image declares that path, so it keeps the volume that it had "+
		"there last; to get another one, name that", m)
}

func hidesKept(v volume, next *pb.Configuration) string {
	return fmt.Sprintf("%s; the deploy fails unless host %s has the new volume already; to keep the data, %s",
		noLongerMounts(v.Mount, next), v.host, mountByName(v.Mount))
}

func goesWithContainer(target, example string) string {
	return fmt.Sprintf("each container has a volume of its own at %s%s, which is deleted with it: "+
		"mount a named volume there, or add %s", target, example, dispose(target))
}

func runsWithout(v volume) string {
	return fmt.Sprintf("it runs without %s, which stays on host %s; to get that data, %s",
		v.Mount, v.host, mountByName(v.Mount))
}

func staysWithHost(target string) string {
	return fmt.Sprintf("its image keeps data at %s, so each deploy stops its container before the next starts, and it "+
		"stays on the host of that volume, which no later image refills; if that content does not matter, add %s", target, dispose(target))
}

func nobodyMounts(v *pb.Volume) string {
	var services []string
	for _, group := range v.Groups {
		services = append(services, path.Base(group))
	}
	m := Mount{v.Id, cmp.Or(v.Mount.GetPath(), v.KeptPath, "PATH")}
	return fmt.Sprintf("volume %s on host %s has the data of %s, and no service of the files gets it; if one should, %s",
		v.Id, v.Host, strings.Join(services, ", "), mountByName(m))
}
