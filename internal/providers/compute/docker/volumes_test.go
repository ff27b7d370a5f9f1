package docker

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func newPodman(t *testing.T) *daemon {
	t.Helper()
	contracttest.NeedProgram(t, "podman", "podman")
	t.Setenv("DISABLE_HC_SYSTEMD", "true")
	settings, err := filepath.Abs("testdata/containers.conf")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("CONTAINERS_CONF", settings)
	d := startDaemon(t, dockertest.NewPodman)
	t.Cleanup(d.Close)
	return d
}

// build returns a new image: the test's, with more instructions. These may copy the file "Dockerfile".
func (d *daemon) build(t *testing.T, instructions string) string {
	t.Helper()
	image := "built:" + strings.ToLower(rand.Text())
	dockerfile := archiveOf("Dockerfile", "FROM "+testImage+"\n"+instructions+"\n")
	built, err := d.Client.ImageBuild(t.Context(), dockerfile, client.ImageBuildOptions{Tags: []string{image}, Remove: true})
	if err != nil {
		t.Fatal(err)
	}
	defer built.Body.Close()
	if out, err := io.ReadAll(built.Body); err != nil || !bytes.Contains(out, []byte("Successfully built")) {
		t.Fatalf("build the image: %s, %v", out, err)
	}
	return image
}

// volumeRig creates containers of one group. It starts none: the engines copy files to and from the volumes of a
// container that was only created.
type volumeRig struct {
	*testing.T
	d        *daemon
	p        *Provider
	launches int
}

func (r *volumeRig) spec(image string, volumes ...string) providers.MachineSpec {
	r.launches++
	spec := specOf(fmt.Sprintf("i-%017x", r.launches))
	spec.Image, spec.Exclusive = image, true
	spec.Config, _ = json.Marshal(map[string]any{"volumes": volumes})
	return spec
}

func (r *volumeRig) ordinary(image string, volumes ...string) providers.MachineSpec {
	spec := r.spec(image, volumes...)
	spec.Exclusive = false
	return spec
}

func (r *volumeRig) create(spec providers.MachineSpec) providers.Machine {
	r.Helper()
	m, err := r.p.Ensure(r.Context(), fence(1), spec)
	if err != nil {
		r.Fatal(err)
	}
	return m
}

func (r *volumeRig) remove(m providers.Machine) {
	r.Helper()
	if err := r.p.Remove(r.Context(), fence(1), testHost, m.Instance); err != nil {
		r.Fatal(err)
	}
}

func (r *volumeRig) write(m providers.Machine, name, content string) {
	r.Helper()
	options := client.CopyToContainerOptions{DestinationPath: path.Dir(name), Content: archiveOf(path.Base(name), content)}
	if _, err := r.d.Client.CopyToContainer(r.Context(), m.ID, options); err != nil {
		r.Fatal(err)
	}
}

// wrote runs a container that writes a file.
func (r *volumeRig) wrote(spec providers.MachineSpec, name, content string) {
	r.Helper()
	m := r.create(spec)
	r.write(m, name, content)
	r.remove(m)
}

// finds runs a container that must have the file. "" stands for a missing one.
func (r *volumeRig) finds(spec providers.MachineSpec, name, want string) {
	r.Helper()
	m := r.create(spec)
	root := &rootFS{engine: r.p.engines[testHost], container: m.ID, stats: map[string]container.PathStat{}}
	if got := root.read(r.Context(), name); got != want || root.err != nil {
		r.Errorf("%s has %q, error %v, want %q", name, got, root.err, want)
	}
	r.remove(m)
}

func (r *volumeRig) list(query providers.VolumeQuery) []providers.Volume {
	r.Helper()
	volumes, err := r.p.ListVolumes(r.Context(), testHost, query)
	if err != nil {
		r.Fatal(err)
	}
	return volumes
}

func (r *volumeRig) onlyKept() providers.KeptVolume {
	r.Helper()
	var kept []providers.KeptVolume
	for _, v := range r.list(providers.VolumeQuery{}) {
		if v.Kept != nil {
			kept = append(kept, *v.Kept)
		}
	}
	if len(kept) != 1 {
		r.Fatalf("kept volumes %+v, want one", kept)
	}
	return kept[0]
}

// refuses expects the same refusal before the old instance stops and at the launch.
func (r *volumeRig) refuses(spec providers.MachineSpec, words ...string) {
	r.Helper()
	_, err := r.p.ProvideImage(r.Context(), testHost, spec)
	contracttest.WantError(r.T, err, providers.InvalidConfiguration, words...)
	_, err = r.p.Ensure(r.Context(), fence(1), spec)
	contracttest.WantError(r.T, err, providers.InvalidConfiguration, words...)
}

func TestVolumesUnderDocker(t *testing.T) {
	tier.Real(t)
	testVolumes(t, sharedDaemon(t))
}

func TestVolumesUnderPodman(t *testing.T) {
	tier.Soak(t, "docker")
	testVolumes(t, newPodman(t))
}

func testVolumes(t *testing.T, d *daemon) {
	pg := d.build(t, "VOLUME /data/pg")
	other := d.build(t, "COPY Dockerfile /data/other/seed\nVOLUME /data/other/ /cache")
	for name, test := range map[string]func(r *volumeRig, pg, other string){
		"a listing has all users":                             listsAllUsers,
		"an image says what it declares":                      imageDeclares,
		"data below a volume outlasts deploys and rollbacks":  keepsDataBelow,
		"the container of an earlier release keeps its data":  keepsEarlierData,
		"a container that the state forgot passes its data":   keepsForgottenData,
		"data below no volume stays with the group":           keepsDataOfGroup,
		"data above a volume outlasts deploys":                keepsDataAbove,
		"the next user of a removed volume's name gets none":  passesNothingWithName,
		"a group's own data wins over newer data":             prefersOwnData,
		"only a mount that has the data replaces a kept one":  refusesEmptyReplacement,
		"a rollback to an earlier mount is allowed":           allowsEarlierMount,
		"a new image hides no files":                          hidesNoFiles,
		"the unnamed volumes of other groups go, as they did": removesUnnamed,
	} {
		t.Run(name, func(t *testing.T) {
			if err := d.Empty(); err != nil {
				t.Fatal(err)
			}
			test(&volumeRig{T: t, d: d, p: newProvider(t, d)}, pg, other)
		})
	}
}

func listsAllUsers(r *volumeRig, pg, _ string) {
	own := launch(r.T, r.p, r.ordinary(pg, "data:/data", "data:/again:ro", "database:/other"))
	r.write(own, "/data/rows", strings.Repeat("x", 5000))
	foreign, err := r.d.Client.ContainerCreate(r.Context(), client.ContainerCreateOptions{
		Name: "backup", Config: &container.Config{Image: testImage, Cmd: []string{"/machine"}},
		HostConfig: &container.HostConfig{Mounts: []mount.Mount{{Type: mount.TypeVolume, Source: "data", Target: "/d", ReadOnly: true}}},
	})
	if err != nil {
		r.Fatal(err)
	}
	if _, err := r.p.List(r.Context(), testHost, "test"); err != nil { // it writes a record
		r.Fatal(err)
	}
	want := []providers.Volume{{Name: "data", Users: []providers.VolumeUser{
		{
			MachineID: own.ID, Name: containerName(own.Instance), Cluster: "test", Incarnation: "first", Group: own.Group,
			Instance: own.Instance, Writable: true, Running: true,
		},
		{MachineID: foreign.ID, Name: "backup"},
	}}}
	got := r.list(providers.VolumeQuery{Names: []string{"data", "missing", "datab", "dat", "data"}})
	want[0].CreateTime = got[0].CreateTime
	if !reflect.DeepEqual(got, want) {
		r.Errorf("got %+v, want %+v", got, want)
	}
	all := r.list(providers.VolumeQuery{Sizes: true})
	if len(all) != 2 || all[0].SizeBytes == nil || *all[0].SizeBytes < 5000 || all[1].Name != "database" {
		r.Errorf("all volumes: %+v", all)
	}
	remarks := r.p.Remarks()
	if len(remarks) != 1 || len(remarks[0].Unnamed) != 1 || remarks[0].Unnamed[0].Path != "/data/pg" || remarks[0].Unnamed[0].Below != "data" {
		r.Errorf("remarks %+v", remarks)
	}
	if err := r.p.Release(r.Context(), fence(1), testHost, own.Instance); err != nil {
		r.Fatal(err)
	}
	if u := r.list(providers.VolumeQuery{Names: []string{"data"}})[0].Users[0]; u.Instance != "" || u.Group != "" || !u.Running {
		r.Errorf("released: %+v", u)
	}
	_, err = r.p.ListVolumes(r.Context(), "no-such-host", providers.VolumeQuery{})
	contracttest.WantError(r.T, err, providers.Unavailable)
}

func imageDeclares(r *volumeRig, _, other string) {
	image, err := r.p.ProvideImage(r.Context(), testHost, r.spec(other, "pg:/data"))
	if want := []string{"/cache", "/data/other"}; err != nil || !reflect.DeepEqual(image.Volumes, want) {
		r.Errorf("%+v, error %v, want %v", image, err, want)
	}
	if volumes := r.list(providers.VolumeQuery{}); len(volumes) > 0 {
		r.Errorf("it has created %+v", volumes)
	}
	_, err = r.p.ProvideImage(r.Context(), testHost, r.spec("no-such-image"))
	contracttest.WantError(r.T, err, providers.InvalidConfiguration, "no-such-image")
}

func keepsDataBelow(r *volumeRig, pg, other string) {
	r.wrote(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	if kept := r.onlyKept(); kept.Path != "/data/pg" || kept.Below != "pg" {
		r.Errorf("kept %+v", kept)
	}
	r.finds(r.spec(other, "pg:/data/"), "/data/pg/rows", "1")
	job := r.spec(pg, "pg:/data")
	job.Job = &providers.JobSpec{}
	r.wrote(job, "/data/pg/migrated", "2")
	r.finds(r.spec(pg, "pg2:/data"), "/data/pg/rows", "1")
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/migrated", "2")
	reader := r.ordinary(testImage, "pg:/backup:ro")
	reader.Group += "-backup"
	r.finds(reader, "/backup/pg/rows", "1")
}

func keepsEarlierData(r *volumeRig, pg, _ string) {
	old := r.create(r.ordinary(pg, "pg:/data"))
	r.write(old, "/data/pg/rows", "1")
	for range 2 { // the second time, the container is gone
		if err := r.p.KeepVolumes(r.Context(), testHost, old.Instance, old.Group); err != nil {
			r.Fatal(err)
		}
		r.remove(old)
	}
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	r.finds(r.ordinary(pg, "pg:/data"), "/data/pg/rows", "1")
	r.finds(r.spec(pg, "pg:/data", r.onlyKept().Name+":/data/pg"), "/data/pg/rows", "1")
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
}

func keepsForgottenData(r *volumeRig, pg, _ string) {
	old := r.create(r.ordinary(pg, "pg:/data"))
	r.write(old, "/data/pg/rows", "1")
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	r.remove(old)
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
}

func keepsDataOfGroup(r *volumeRig, pg, _ string) {
	r.wrote(r.spec(pg), "/data/pg/rows", "1")
	kept := r.onlyKept()
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	stranger := r.spec(pg)
	stranger.Group = "namespaces/other/groups/web"
	r.finds(stranger, "/data/pg/rows", "")
	if _, err := r.d.Client.VolumeRemove(r.Context(), kept.Name, client.VolumeRemoveOptions{}); err != nil {
		r.Fatal(err)
	}
	r.finds(r.spec(pg, "new:/data/pg"), "/data/pg/rows", "")
}

func passesNothingWithName(r *volumeRig, pg, _ string) {
	r.wrote(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	if _, err := r.d.Client.VolumeRemove(r.Context(), "pg", client.VolumeRemoveOptions{}); err != nil {
		r.Fatal(err)
	}
	for range 2 { // the second time, the name exists again
		tenant := r.ordinary(testImage, "pg:/x")
		tenant.Group = "namespaces/other/groups/web"
		r.finds(tenant, "/x/pg/rows", "")
	}
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
}

func prefersOwnData(r *volumeRig, pg, _ string) {
	old := r.create(r.ordinary(pg, "pg:/data"))
	r.write(old, "/data/pg/rows", "1")
	tools := r.ordinary(pg, "pg:/data")
	tools.Group += "-tools"
	for _, m := range []providers.Machine{r.create(tools), old} {
		if err := r.p.KeepVolumes(r.Context(), testHost, m.Instance, m.Group); err != nil {
			r.Fatal(err)
		}
		r.remove(m)
	}
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
}

func keepsDataAbove(r *volumeRig, pg, _ string) {
	old := r.create(r.ordinary(pg, "pg:/data/pg/old"))
	r.write(old, "/data/pg/rows", "1")
	r.write(old, "/data/pg/old/rows", "2")
	if err := r.p.KeepVolumes(r.Context(), testHost, old.Instance, old.Group); err != nil {
		r.Fatal(err)
	}
	r.remove(old)
	r.finds(r.spec(pg, "pg:/data/pg/old"), "/data/pg/rows", "1")
	r.finds(r.spec(pg, "pg:/data/pg/old"), "/data/pg/old/rows", "2")
	r.refuses(r.spec(pg, "pg:/data/pg"), r.onlyKept().Name+":/data/pg")
}

func refusesEmptyReplacement(r *volumeRig, pg, _ string) {
	r.wrote(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	advice := r.onlyKept().Name + ":/data/pg"
	r.refuses(r.spec(pg, "pg:/data/pg"), advice)
	r.refuses(r.spec(pg, "pg:/data", "new:/data/pg"), advice)
	r.finds(r.spec(pg, advice), "/data/pg/rows", "1")
	r.wrote(r.ordinary(testImage, "copy:/copy"), "/copy/rows", "2")
	r.finds(r.spec(pg, "pg:/data", "copy:/data/pg"), "/data/pg/rows", "2")
}

func allowsEarlierMount(r *volumeRig, pg, _ string) {
	r.wrote(r.spec(pg, "pg:/data/pg"), "/data/pg/rows", "1")
	r.finds(r.spec(pg, "pg:/data"), "/data/pg/rows", "1")
	mistake := r.create(r.ordinary(pg, "pg:/data"))
	succeed(r.T, r.p.KeepVolumes(r.Context(), testHost, mistake.Instance, mistake.Group))
	r.remove(mistake)
	r.finds(r.spec(pg, "pg:/data/pg"), "/data/pg/rows", "1")
}

func hidesNoFiles(r *volumeRig, _, other string) {
	undeclared := r.d.build(r.T, "COPY Dockerfile /data/other/seed")
	r.wrote(r.spec(undeclared, "pg:/data"), "/data/other/rows", "1")
	r.refuses(r.spec(other, "pg:/data"), "VOLUME /data/other", "/data/other/rows", "volume pg")
	r.finds(r.spec(undeclared, "pg:/data"), "/data/other/rows", "1")

	r.wrote(r.ordinary(other, "seeded:/data"), "/data/rows", "2") // the engine copies the image's files
	r.finds(r.spec(other, "seeded:/data"), "/data/rows", "2")
	if left, err := r.d.Client.ContainerList(r.Context(), client.ContainerListOptions{All: true}); err != nil || len(left.Items) > 0 {
		r.Errorf("containers %+v, error %v", left.Items, err)
	}
}

func removesUnnamed(r *volumeRig, pg, _ string) {
	r.wrote(r.ordinary(pg, "pg:/data"), "/data/pg/rows", "1")
	all, err := r.d.Client.VolumeList(r.Context(), client.VolumeListOptions{})
	if err != nil {
		r.Fatal(err)
	}
	for _, v := range all.Items {
		if isUnnamed(v.Name) || mountRecordName.MatchString(v.Name) {
			r.Errorf("volume %s is left", v.Name)
		}
	}
}

func TestVolumesWithTheNamesOfRecordsGetAWarning(t *testing.T) {
	specWith := func(name string) providers.MachineSpec {
		return providers.MachineSpec{Image: testImage, Config: []byte(`{"volumes": ["` + name + `:/x"]}`)}
	}
	id := strings.Repeat("0f", 32)
	pull := pullKey(providers.MachineSpec{Version: "1"})
	for name, want := range map[string]int{
		storeVolume: 1, "as-join": 1, ledgerName(testInstance, 3): 1, keptName(testInstance): 1, ledgerName(id, 0): 1,
		ledgerName(pull, 0): 1, ledgerName("start-j-0000000000000000a", 0): 1, "as-image-" + id: 1,
		"as-data": 0, "as-store-2": 0, "data": 0,
	} {
		if err := new(Provider).ValidateSpec(specWith(name)); err != nil {
			t.Error(err)
		}
		if got := new(Provider).SpecWarnings(specWith(name)); len(got) != want {
			t.Errorf("%s: warnings %q, want %d", name, got, want)
		}
	}
	record := mountRecord{volume: "pg"}.name()
	contracttest.WantError(t, new(Provider).ValidateSpec(specWith(record)), providers.InvalidConfiguration, record)
}

func TestAHealthcheckThatPodmanNeverRunsDoesNotCount(t *testing.T) {
	tier.Real(t)
	d := newPodman(t)
	p := newProvider(t, d)
	spec := specOf(testInstance)
	spec.Image = d.build(t, `HEALTHCHECK --timeout=1h --retries=1 CMD ["/machine", "check"]`)
	m := launch(t, p, spec)
	listed(t, p, testInstance, hasCheck(providers.CheckStarting, ""))
	if remarks := p.Remarks(); len(remarks) > 0 {
		t.Errorf("before the timeout: %+v", remarks)
	}
	p.engines[testHost].clockAhead.Add(int64(time.Hour + firstCheckDelay))
	listed(t, p, testInstance, hasCheck(providers.CheckNeverRuns, ""))
	if remarks := p.Remarks(); len(remarks) != 1 || !remarks[0].CheckNeverRuns || remarks[0].Instance != testInstance {
		t.Errorf("after the timeout: %+v", remarks)
	}
	out, err := d.Podman("healthcheck", "run", m.ID).CombinedOutput()
	t.Logf("healthcheck run: %s, %v", out, err)
	listed(t, p, testInstance, func(m providers.Machine) bool { return m.Check == providers.CheckFailing })
	if remarks := p.Remarks(); len(remarks) > 0 {
		t.Errorf("after a check: %+v", remarks)
	}
}
