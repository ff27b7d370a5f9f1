package docker

import (
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const pgRows = "/data/pg/rows"

func TestPathsKeepTheirVolumesUnderDocker(t *testing.T) {
	tier.Soak(t, "docker")
	testPaths(t, sharedDaemon(t))
}

func TestPathsKeepTheirVolumesUnderPodman(t *testing.T) {
	tier.Soak(t, "docker")
	testPaths(t, newPodman(t))
}

func testPaths(t *testing.T, d *daemon) {
	pg := d.build(t, "VOLUME /data/pg")
	for name, test := range map[string]func(r *volumeRig, pg string){
		"a created container's volumes are listed":       listsCreatedMounts,
		"a path returns to an earlier volume":            followsLastVolume,
		"a container that never ran displaces nothing":   ignoresUnstarted,
		"a removed volume's namesake is not inherited":   forgetsRemovedVolume,
		"a volume that another group took is not either": yieldsTakenVolume,
		"an inherited volume gets no second writer":      refusesSecondWriter,
		"nor does a kept one that another group names":   refusesSecondWriterOfKept,
		"a kept volume follows the volume above it":      followsOuterVolume,
		"a container tells what its records lack":        catchesUpWithContainers,
		"a clock that was set back changes nothing":      ignoresClock,
		"only a cluster that has left passes volumes on": inheritsFromEndedCluster,
		"a killed cluster's volume passes to one writer": inheritsFromKilledCluster,
		"a disposable volume goes with its container":    disposesOfVolumes,
		"a read-only container gets its token":           confinesContainers,
		"a disposable path spares what was kept there":   sparesVolumesKeptEarlier,
		"sharers that start together keep one volume":    keepsOneForSharers,
		"a host name outlasts its container":             recordsHostname,
	} {
		t.Run(name, func(t *testing.T) {
			succeed(t, d.Empty())
			r := &volumeRig{T: t, d: d, p: newProvider(t, d)}
			orPanic(r.p.List(t.Context(), testHost, "test")) // it recognizes Podman
			test(r, pg)
		})
	}
}

// ran is wrote with a container that has started.
func (r *volumeRig) ran(spec providers.MachineSpec, name, content string) {
	r.Helper()
	m := launch(r.T, r.p, spec)
	r.write(m, name, content)
	r.remove(m)
}

// wantLast compares a cluster's last mounts with entries such as "web pg:/data". Kept volumes are called "kept".
func (r *volumeRig) wantLast(cluster string, want ...string) {
	r.Helper()
	var got []string
	for _, v := range r.list(providers.VolumeQuery{MountedIn: cluster}) {
		if v.Kept != nil {
			v.Name = "kept"
		}
		got = append(got, path.Base(v.LastMount.Group)+" "+v.Name+":"+v.LastMount.Path)
	}
	if !slices.Equal(got, want) {
		r.Errorf("last mounts in cluster %s: %q, want %q", cluster, got, want)
	}
}

func (r *volumeRig) volumesLike(matches func(name string) bool) (names []string) {
	for _, v := range orPanic(r.p.engines[testHost].allVolumes(r.Context())) {
		if matches(v.Name) {
			names = append(names, v.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (r *volumeRig) removeVolume(name string) {
	orPanic(r.d.Client.VolumeRemove(r.Context(), name, client.VolumeRemoveOptions{}))
}

func inGroup(group string, spec providers.MachineSpec) providers.MachineSpec {
	spec.Group = "namespaces/default/groups/" + group
	return spec
}

func keepsOneForSharers(r *volumeRig, pg string) {
	var launches errgroup.Group
	for _, group := range []string{"web", "cron", "mail"} {
		spec := inGroup(group, r.spec(pg, "pg:/data"))
		launches.Go(func() error {
			_, err := r.p.Ensure(r.Context(), fence(1), spec)
			return err
		})
	}
	succeed(r.T, launches.Wait())
	if kept := r.volumesLike(func(name string) bool { return strings.HasPrefix(name, "kept-") }); len(kept) != 1 {
		r.Errorf("the kept volumes are %q, want one", kept)
	}
}

func listsCreatedMounts(r *volumeRig, pg string) {
	m := r.create(r.spec(pg, "pg:/data", "read:/read:ro", "unasked:/unasked:ro"))
	r.wantLast("test", "web kept:/data/pg", "web pg:/data")
	r.wantLast("another")
	volumes := r.list(providers.VolumeQuery{MountedIn: "test", Names: []string{"pg", "read", "missing"}})
	if len(volumes) != 3 {
		r.Errorf("volumes %+v, want the kept one, pg and read", volumes)
	}
	for _, v := range volumes {
		if len(v.Users) != 1 || v.Users[0].Instance != m.Instance || time.Since(v.CreateTime).Abs() > time.Minute {
			r.Errorf("volume %+v", v)
		}
	}
}

func followsLastVolume(r *volumeRig, pg string) {
	for _, name := range []string{"aa", "bb", "aa"} {
		r.ran(r.spec(pg, name+":/data/pg"), pgRows, name)
		r.wantLast("test", "web "+name+":/data/pg")
		r.finds(r.spec(pg), pgRows, name)
	}
	before := r.volumesLike(mountRecordName.MatchString)
	successor := r.spec(pg)
	successor.Hostname = r.hostnameOf("aa")
	r.ran(successor, pgRows, "inherited")
	if after := r.volumesLike(mountRecordName.MatchString); len(after) != 4 || !slices.Equal(before, after) {
		r.Errorf("records %q, then %q: want the same two for each volume", before, after)
	}
	r.finds(r.spec(testImage), pgRows, "")
	r.finds(r.ordinary(pg), pgRows, "")
	r.finds(r.spec(pg, "aa:/data/pg"), pgRows, "inherited")
}

func (r *volumeRig) hostnameOf(volume string) string {
	r.Helper()
	names := r.list(providers.VolumeQuery{Names: []string{volume}})[0].Hostnames
	if len(names) != 1 {
		r.Fatalf("volume %s has the host names %v, want one", volume, names)
	}
	return names[0].Name
}

func recordsHostname(r *volumeRig, pg string) {
	m := launch(r.T, r.p, r.spec(pg, "aa:/data/pg"))
	h := orPanic(r.p.engines[testHost].readMounts(r.Context(), "test"))
	use := h.records[0]
	h.remove(r.Context(), use)
	use.hostname = "" // as an earlier release wrote it
	succeed(r.T, h.add(r.Context(), use))
	r.list(providers.VolumeQuery{MountedIn: "test"})
	r.remove(m)
	if got := r.hostnameOf("aa"); got != m.ID[:12] {
		r.Errorf("host name %q, want that of container %s", got, m.ID)
	}
	renamed := r.spec(pg)
	renamed.Hostname = "rabbit"
	r.ran(renamed, pgRows, "1")
	if got := r.hostnameOf("aa"); got != "rabbit" {
		r.Errorf("host name %q, want rabbit", got)
	}
}

func ignoresUnstarted(r *volumeRig, pg string) {
	r.ran(r.spec(pg, "aa:/data/pg"), pgRows, "1")
	broken := r.spec(pg, "bb:/data/pg")
	broken.Command = []string{"/missing"}
	m := r.create(broken)
	r.wantLast("test", "web aa:/data/pg")
	if _, err := r.p.Start(r.Context(), fence(1), testHost, m.Instance); err == nil {
		r.Fatal("it has started")
	}
	succeed(r.T, r.p.KeepVolumes(r.Context(), testHost, m.Instance, m.Group))
	r.remove(m)
	r.finds(r.spec(pg), pgRows, "1")
}

func forgetsRemovedVolume(r *volumeRig, pg string) {
	r.ran(r.spec(pg, "aa:/data/pg"), pgRows, "outdated")
	r.ran(r.spec(pg, "bb:/data/pg"), pgRows, "1")
	r.removeVolume("bb")
	r.wrote(inGroup("tenant", r.ordinary(pg, "bb:/data/pg")), pgRows, "secret")
	r.wantLast("test")
	r.finds(r.spec(pg), pgRows, "")
	r.wantLast("test", "web kept:/data/pg")
	r.removeVolume("aa")
	r.removeVolume(r.onlyKept().Name)
	r.wantLast("test")
	if left := r.volumesLike(mountRecordName.MatchString); left != nil {
		r.Errorf("records %q are left", left)
	}
}

func yieldsTakenVolume(r *volumeRig, pg string) {
	r.ran(r.spec(pg, "aa:/data/pg"), pgRows, "1")
	r.ran(inGroup("backup", r.ordinary(pg, "aa:/data/pg")), "/data/pg/saved", "1")
	r.wantLast("test", "web aa:/data/pg")
	r.ran(inGroup("heir", r.spec(pg, "aa:/data/pg")), pgRows, "2")
	r.wantLast("test", "heir aa:/data/pg")
	r.finds(r.spec(pg), pgRows, "")
	r.finds(inGroup("heir", r.spec(pg)), pgRows, "2")
}

func refusesSecondWriter(r *volumeRig, pg string) {
	r.ran(r.spec(pg, "aa:/data/pg"), pgRows, "1")
	launch(r.T, r.p, inGroup("backup", r.ordinary(testImage, "aa:/x:ro")))
	other := launch(r.T, r.p, inGroup("tools", r.ordinary(testImage, "aa:/x")))
	m := r.create(r.spec(pg))
	_, err := r.p.Start(r.Context(), fence(1), testHost, m.Instance)
	contracttest.WantError(r.T, err, providers.Failed, other.Instance, "volume aa")
	r.remove(other)
	_, err = r.p.Start(r.Context(), fence(1), testHost, m.Instance)
	succeed(r.T, err)
}

// A service is renamed and mounts its kept volume by name. Then a service of the old name returns.
func refusesSecondWriterOfKept(r *volumeRig, pg string) {
	r.ran(r.spec(pg), pgRows, "1")
	kept := r.volumesLike(isUnnamed)[0]
	renamed := launch(r.T, r.p, inGroup("renamed", r.spec(pg, kept+":/data/pg")))
	m := r.create(r.spec(pg))
	_, err := r.p.Start(r.Context(), fence(1), testHost, m.Instance)
	contracttest.WantError(r.T, err, providers.Failed, renamed.Instance, kept)
	r.remove(renamed)
	_, err = r.p.Start(r.Context(), fence(1), testHost, m.Instance)
	succeed(r.T, err)

	launch(r.T, r.p, inGroup("reader", r.ordinary(testImage, kept+":/x:ro")))
	raised := r.create(inGroup("renamed", r.ordinary(pg, kept+":/data/pg")))
	_, err = r.p.Start(r.Context(), fence(1), testHost, raised.Instance)
	contracttest.WantError(r.T, err, providers.Failed, m.Instance, kept)
}

func followsOuterVolume(r *volumeRig, pg string) {
	r.ran(r.spec(pg, "pg:/data"), pgRows, "1")
	r.finds(r.spec(pg), pgRows, "1")
	r.ran(r.spec(pg, "pg2:/data"), "/data/pg/more", "2")
	r.removeVolume("pg")
	r.finds(inGroup("backup", r.ordinary(testImage, "pg2:/backup:ro")), "/backup/pg/rows", "1")

	r.wrote(inGroup("tools", r.ordinary(testImage, "copy:/copy")), "/copy/rows", "3")
	r.ran(r.spec(pg, "pg2:/data", "copy:/data/pg"), "/data/pg/more", "4")
	r.wantLast("test", "web copy:/data/pg", "web pg2:/data")
	r.finds(r.spec(pg, "pg2:/data"), pgRows, "3")

	r.removeVolume("pg2")
	for range 2 { // the second time, the name exists again
		r.finds(inGroup("tenant", r.ordinary(testImage, "pg2:/x")), "/x/pg/rows", "")
	}
}

func catchesUpWithContainers(r *volumeRig, pg string) {
	r.ran(r.spec(pg, "aa:/data/pg"), pgRows, "1")
	r.ran(r.spec(pg, "bb:/data/pg"), pgRows, "2")
	m := r.create(r.spec(pg, "aa:/data/pg"))
	orPanic(r.d.Client.ContainerStart(r.Context(), m.ID, client.ContainerStartOptions{}))
	r.wantLast("test", "web aa:/data/pg")
	r.remove(m)
	r.finds(r.spec(pg), pgRows, "1")
}

func ignoresClock(r *volumeRig, pg string) {
	first := r.spec(pg, "aa:/data/pg")
	r.wrote(first, pgRows, "1")
	use := mountRecord{writer: writer{"test", first.Group}, volume: "aa", path: "/data/pg", use: true}
	use.time = time.Now().Add(time.Hour)
	succeed(r.T, r.p.engines[testHost].createVolume(r.Context(), use.name(), use.labels()))
	r.ran(r.spec(pg, "bb:/data/pg"), pgRows, "2")
	r.finds(r.spec(pg), pgRows, "2")
}

func inheritsFromEndedCluster(r *volumeRig, pg string) {
	old := providers.Fence{Cluster: "old", Incarnation: "first", Epoch: 1}
	m := orPanic(r.p.Ensure(r.Context(), old, r.spec(pg)))
	orPanic(r.p.Start(r.Context(), old, testHost, m.Instance))
	r.write(m, pgRows, "1")
	succeed(r.T, r.p.Remove(r.Context(), old, testHost, m.Instance))
	leave := func() {
		labels := map[string]string{labelMountEnded: "old", labelMountTime: ""}
		succeed(r.T, r.p.engines[testHost].createVolume(r.Context(), "as-mount-"+strings.Repeat("0", 32), labels))
	}
	r.wantLast("test")
	leave()
	r.wantLast("test", "web kept:/data/pg")
	r.wantLast("old", "web kept:/data/pg") // it returns
	r.wantLast("test")
	leave()
	r.ran(r.spec(pg), "/data/pg/more", "2")
	r.finds(r.spec(pg), pgRows, "1")
	r.wantLast("third")
}

func inheritsFromKilledCluster(r *volumeRig, pg string) {
	old := providers.Fence{Cluster: "old", Incarnation: "first", Epoch: 1}
	succeed(r.T, r.p.MarkTemporary(r.Context(), testHost, "old"))
	left := orPanic(r.p.Ensure(r.Context(), old, r.spec(pg)))
	orPanic(r.p.Start(r.Context(), old, testHost, left.Instance))
	r.write(left, pgRows, "1")
	m := r.create(r.spec(pg))
	_, err := r.p.Start(r.Context(), fence(1), testHost, m.Instance)
	contracttest.WantError(r.T, err, providers.Failed, left.Instance, "another cluster")
	r.remove(m)
	succeed(r.T, r.p.Remove(r.Context(), old, testHost, left.Instance))
	r.finds(r.spec(pg), pgRows, "1")
}
