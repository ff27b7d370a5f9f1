package docker

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestAnArchiveThatBreaksOffIsNotRelayed(t *testing.T) {
	whole := fileArchive(ownFile("a", "text"), ownFile("zeros", strings.Repeat("\x00", 2048)))
	for size := 0; size < len(whole); size += 256 {
		if relayArchive(io.Discard, bytes.NewReader(whole[:size]), func(int) {}) == nil {
			t.Errorf("%d of %d bytes pass", size, len(whole))
		}
	}
	var relayed bytes.Buffer
	succeed(t, relayArchive(&relayed, bytes.NewReader(whole), func(int) {}))
	if !bytes.Equal(relayed.Bytes(), whole) {
		t.Error("the archive has changed")
	}
}

// copyRig has two engines. The provider of the target also reaches the source.
type copyRig struct {
	*testing.T
	source, target *volumeRig
	p              *Provider
	transfer       providers.VolumeTransfer
}

func TestCopiesOfVolumes(t *testing.T) {
	tier.Soak(t, "volumes")
	other := newDaemon(t)
	defer other.Close()
	for name, test := range map[string]func(*copyRig){
		"no container has a marked volume":     marksRefuseContainers,
		"a deposed leader changes nothing":     deposedLeaderIsFenced,
		"a namesake outlasts a repeated copy":  namesakeIsSavedOnce,
		"a kept volume finds its path again":   keptVolumeMoves,
		"a volume that is written is not read": writerStopsCopy,
	} {
		t.Run(name, func(t *testing.T) {
			succeed(t, other.Empty())
			d := sharedDaemon(t)
			r := &copyRig{T: t, p: newProvider(t, d), source: &volumeRig{T: t, d: other, p: newProvider(t, other)}}
			r.target = &volumeRig{T: t, d: d, p: r.p}
			r.p.engines["source"] = r.source.p.engines[testHost]
			r.transfer = providers.VolumeTransfer{
				Source: "source", Target: testHost, Names: []string{"data"}, BackupSuffix: "-before", Progress: func(int) {},
			}
			r.source.wrote(r.source.withData(), "/data/file", "new")
			test(r)
		})
	}
}

func (r *volumeRig) withData() providers.MachineSpec { return r.spec(testImage, "data:/data") }

func (r *copyRig) copy(epoch uint64) error {
	return r.p.CopyVolumes(r.Context(), fence(epoch), r.transfer)
}

func (r *copyRig) mark(epoch uint64, host string, mark providers.VolumeMark) error {
	return r.p.MarkVolume(r.Context(), fence(epoch), host, r.transfer.Names[0], mark)
}

func (r *copyRig) fails(err error, words string) {
	r.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		r.Errorf("error %v, want %q", err, words)
	}
}

func marksRefuseContainers(r *copyRig) {
	created := r.source.create(r.source.withData())
	succeed(r.T, r.copy(1))
	_, err := r.p.Ensure(r.Context(), fence(1), r.target.withData())
	r.fails(err, "marked as incomplete")
	succeed(r.T, r.mark(1, "source", providers.VolumeReplaced))
	_, err = r.p.Start(r.Context(), fence(1), "source", created.Instance)
	r.fails(err, "marked as replaced")
	if v := r.source.list(providers.VolumeQuery{}); len(v) != 1 || v[0].Mark == "" || v[0].LastMount != nil {
		r.Errorf("the source lists %+v", v)
	}
	succeed(r.T, r.mark(1, testHost, ""))
	r.fails(r.copy(1), "marked as replaced")
	r.target.finds(r.target.withData(), "/data/file", "new")

	r.fails(r.p.DeleteVolume(r.Context(), "source", "data", ""), "meanwhile")
	r.fails(r.p.DeleteVolume(r.Context(), "source", "data", providers.VolumeReplaced), "a container mounts")
	r.source.remove(created)
	_, err = r.source.d.Client.VolumeRemove(r.Context(), "data", client.VolumeRemoveOptions{})
	succeed(r.T, err)
	r.source.wrote(r.source.withData(), "/data/file", "anew")
	r.source.finds(r.source.withData(), "/data/file", "anew")
}

func deposedLeaderIsFenced(r *copyRig) {
	e := r.p.engines[testHost]
	succeed(r.T, r.copy(1))
	claim, err := e.lastMark(r.Context(), fence(1), "data")
	succeed(r.T, err)
	succeed(r.T, r.copy(2))
	succeed(r.T, r.mark(2, testHost, ""))

	r.fails(r.copy(1), "stale")
	r.fails(r.mark(1, testHost, providers.VolumeReplaced), "stale")
	r.fails(r.p.DiscardCopy(r.Context(), fence(1), testHost, "data"), "stale")
	// These are the rest of calls that had passed the fence.
	_, err = e.appendMark(r.Context(), fence(1), claim, providers.VolumeIncomplete)
	r.fails(err, "another call")
	r.fails(e.wipe(r.Context(), claim), "another call")
	r.fails(e.removeVolume(r.Context(), "data"), "in use")
	r.target.finds(r.target.withData(), "/data/file", "new")
}

func namesakeIsSavedOnce(r *copyRig) {
	r.target.wrote(r.target.withData(), "/data/file", "old")
	succeed(r.T, r.p.DiscardCopy(r.Context(), fence(1), testHost, "data"))
	succeed(r.T, r.copy(1))
	succeed(r.T, r.copy(2))
	succeed(r.T, r.p.DiscardCopy(r.Context(), fence(2), testHost, "data"))
	r.target.finds(r.target.spec(testImage, "data-before:/data"), "/data/file", "old")
	succeed(r.T, r.p.DeleteVolume(r.Context(), testHost, "data-before", ""))
	if left := r.target.list(providers.VolumeQuery{}); len(left) > 0 {
		r.Errorf("the target has %+v", left)
	}
}

func keptVolumeMoves(r *copyRig) {
	there := r.target.d.build(r.T, "VOLUME /pg")
	r.source.wrote(r.source.spec(r.source.d.build(r.T, "VOLUME /pg")), "/pg/file", "current")
	r.target.wrote(r.target.spec(there), "/pg/file", "of an earlier stay")
	r.transfer.Names = []string{r.source.onlyKept().Name}
	succeed(r.T, r.copy(1))
	succeed(r.T, r.mark(1, testHost, ""))
	r.target.finds(r.target.spec(there), "/pg/file", "current")
}

func writerStopsCopy(r *copyRig) {
	spec := r.source.withData()
	launch(r.T, r.source.p, spec)
	r.fails(r.copy(1), "writes volume data")
	r.fails(r.mark(1, "source", providers.VolumeReplaced), "writes volume data")
}
