package proxmox

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/compute/seed"
)

// Configure implements cloud.Configurer. The mark is written last, and alone: a change of several keys may succeed in part.
func (p *platform) Configure(ctx context.Context, server cloud.Server, spec providers.MachineSpec) (cloud.Server, error) {
	v, s, err := p.locate(ctx, server.ID)
	if err == nil && v.mark.Stage == cloned {
		err = p.equip(ctx, s, v, spec)
	}
	if err == nil {
		v, err = p.locateIn(ctx, s, v.VMID, spec.Instance)
	}
	if err == nil && v.mark.Stage == cloned {
		err = p.tagAddress(ctx, v)
	}
	if err == nil {
		v, err = p.locateIn(ctx, s, v.VMID, spec.Instance)
	}
	if err == nil && v.mark.Stage == cloned {
		err = p.markConfigured(ctx, v)
	}
	if err != nil {
		return server, err
	}
	return p.getIn(ctx, s, v.VMID, spec.Instance)
}

// equip gives a clone its seed, hardware and disk size.
func (p *platform) equip(ctx context.Context, s *overview, v vm, spec providers.MachineSpec) error {
	if v.mark.Address != spec.Address {
		return mishap("VM %d was created with address %s before the state was restored", v.VMID, v.mark.Address)
	}
	if err := p.checkAddress(ctx, s, v.mark); err != nil {
		return err
	}
	if err := p.ensureSeed(ctx, v, p.seedContent(v.mark, spec)); err != nil {
		return err
	}
	values, err := hardware(v, spec)
	if err != nil {
		return err
	}
	mayMissShutdown, err := p.mayMissShutdown(ctx, v)
	if err != nil {
		return err
	}
	if mayMissShutdown {
		values.Set("agent", "0")
	}
	if err := p.update(ctx, v, values); err != nil {
		return err
	}
	x, err := extrasOf(spec)
	if err != nil || x.DiskGiB == 0 {
		return err
	}
	disk := v.config.bootDisk()
	err = p.api.run(ctx, form(http.MethodPut, v.path()+"/resize", url.Values{"disk": {disk}, "size": {fmt.Sprint(x.DiskGiB, "G")}}))
	if says(err, "shrinking") {
		return invalid("diskGib %d is below the %s of template %s", x.DiskGiB, v.config.property(disk, "size"), spec.Image)
	}
	return p.noteFailure(v.Node, v.mark, blameStorage(err, v.config.storageOf(disk), v.Node))
}

// hardware returns the keys in which a machine differs from its template.
func hardware(v vm, spec providers.MachineSpec) (url.Values, error) {
	drive := v.config.seedDrive()
	if drive == "" {
		return nil, invalid("template %s has no free IDE drive for cloud-init", spec.Image)
	}
	if spec.Network == "" && v.config.property("net0", "bridge") == "" {
		return nil, invalid("template %s has no net0 on a bridge: add one, or give the group's zones a network", spec.Image)
	}
	values := url.Values{
		drive:        {v.mark.Seed + ",media=cdrom"},
		"net0":       {v.config.networkDevice(seed.MAC(spec.Instance), spec.Network)},
		"onboot":     {"0"}, // a guest that has ended must not run again
		"protection": {"0"},
	}
	if spec.CPUMillis > 0 {
		cores := fmt.Sprint((spec.CPUMillis + 999) / 1000)
		values.Set("sockets", "1")
		values.Set("cores", cores)
		values.Set("vcpus", cores)
		values.Set("cpulimit", "0")
	}
	if spec.CPUMillis%1000 != 0 {
		values.Set("cpulimit", fmt.Sprint(float64(spec.CPUMillis)/1000))
	}
	if spec.MemoryMiB > 0 {
		values.Set("memory", fmt.Sprint(spec.MemoryMiB))
	}
	if spec.MemoryMiB > 0 && v.config["balloon"].number() > 0 { // the least that Proxmox leaves the guest
		values.Set("balloon", fmt.Sprint(spec.MemoryMiB))
	}
	return values, nil
}

func (p *platform) markConfigured(ctx context.Context, v vm) error {
	earlier, err := p.history(ctx, v)
	if err != nil {
		return err
	}
	now, err := p.status(ctx, v)
	if err != nil {
		return err
	}
	if now.runs() && now.Lock != backupLock {
		return mishap("others have started VM %d before it was configured", v.VMID)
	}
	v.mark.Stage = configured
	v.mark.Generation = string(v.config["vmgenid"])
	v.mark.EarlierStart = earlier.start.UPID
	return p.writeMark(ctx, v)
}
