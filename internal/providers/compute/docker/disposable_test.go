package docker

import (
	"encoding/json"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestDisposablePathsAreChecked(t *testing.T) {
	for paths, want := range map[string]string{
		`[]`:                         "",
		`["/cache/", "/data/tmp"]`:   "",
		`"/cache"`:                   "disposablePaths is a JSON string",
		`["cache"]`:                  "must be an absolute path",
		`[""]`:                       "must be an absolute path",
		`["/cache/.."]`:              "below /",
		`["/cache:ro"]`:              "without a colon",
		`["/cache", "/data/tmp/.."]`: "has volume pg",
	} {
		p := new(Provider)
		spec := providers.MachineSpec{Image: "db"}
		spec.Config = []byte(`{"volumes": ["pg:/data/"], "disposablePaths": ` + paths + `}`)
		if want != "" {
			contracttest.WantError(t, p.ValidateSpec(spec), providers.InvalidConfiguration, want)
			continue
		}
		succeed(t, p.ValidateSpec(spec))
	}
}

func TestDataPathsAreChecked(t *testing.T) {
	spec := providers.MachineSpec{Image: "db"}
	spec.Config = []byte(`{"dataPaths": ["/data", "rows"]}`)
	contracttest.WantError(t, new(Provider).ValidateSpec(spec), providers.InvalidConfiguration, `dataPaths: "rows" must be`)
}

func disposing(spec providers.MachineSpec, paths ...string) providers.MachineSpec {
	x := orPanic(extrasOf(spec))
	spec.Config = orPanic(json.Marshal(map[string]any{"volumes": x.Volumes, "disposablePaths": paths}))
	return spec
}

func disposesOfVolumes(r *volumeRig, pg string) {
	m := launch(r.T, r.p, disposing(r.spec(pg), "/data/pg/", "/undeclared"))
	r.write(m, "/data/pg/rows", "1")
	succeed(r.T, r.p.KeepVolumes(r.Context(), testHost, m.Instance, m.Group))
	orPanic(r.p.List(r.Context(), testHost, "test"))
	if remarks := r.p.Remarks(); len(remarks) > 0 {
		r.Errorf("remarks %+v", remarks)
	}
	r.wantUnnamed(2)
	r.wantLast("test")
	r.finds(disposing(r.spec(pg), "/data/pg"), "/data/pg/rows", "")
	r.remove(m)
	r.wantUnnamed(0)
}

func sparesVolumesKeptEarlier(r *volumeRig, _ string) {
	image := r.d.build(r.T, "VOLUME /data/pg /cache /other")
	old := launch(r.T, r.p, r.ordinary(image, "pg:/data"))
	r.write(old, "/data/pg/rows", "1")
	r.write(old, "/cache/rows", "2")
	succeed(r.T, r.p.KeepVolumes(r.Context(), testHost, old.Instance, old.Group))
	r.remove(old)
	r.ran(disposing(r.spec(image, "pg:/data"), "/data/pg"), "/data/pg/rows", "scratch")
	r.ran(disposing(r.spec(image, "pg:/data"), "/cache"), "/cache/rows", "scratch")
	r.finds(disposing(r.ordinary(testImage, "pg:/data"), "/data/pg"), "/data/pg/rows", "")
	r.wantUnnamed(3)
	r.finds(r.spec(image, "pg:/data"), "/data/pg/rows", "1")
	r.finds(r.spec(image, "pg:/data"), "/cache/rows", "2")
}

func (r *volumeRig) wantUnnamed(want int) {
	r.Helper()
	if got := r.volumesLike(isUnnamed); len(got) != want {
		r.Errorf("unnamed volumes %q, want %d", got, want)
	}
}
