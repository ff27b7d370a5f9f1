package proxmox

import (
	"testing"
	"time"
)

func TestSeedStaysWithAnUnmarkedMachineOnlyIfItIsInItsDrive(t *testing.T) {
	eachOnFake(t, map[string]bool{"the notes are lost": true, "the VMID is reused": false}, func(f *fixture, isInDrive bool) {
		v := f.launch(newSpec(first))
		delete(v.Config, "description")
		if !isInDrive {
			v.Config = map[string]string{"name": "db"}
		}
		delete(f.recorded, first)
		f.failOver()
		f.wantListed()
		time.Sleep(time.Minute)
		f.With(func(c *cluster) {
			if stays := len(c.ISOs) > 0; stays != isInDrive || !v.Runs() {
				f.Errorf("the seed stays: %t; the machine runs: %t", stays, v.Runs())
			}
		})
	})
}
