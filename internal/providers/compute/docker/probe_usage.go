package docker

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	meterName = "as-meter"
	// meterSettling keeps the start of the meter's own container out of the measurement, which lasts meterInterval.
	meterSettling = 200 * time.Millisecond
	meterInterval = 500 * time.Millisecond
	meterTimeout  = 30 * time.Second
	// meterMemory is how long a measurement is returned again, so that callers cannot keep a host busy.
	meterMemory = 10 * time.Second
)

// meterOutput is the output of meterProgram: the beginnings of files of /proc, and the struct statfs of the root, whose
// numbers are those of the file system on which the engine keeps containers.
type meterOutput struct {
	StatBefore, StatAfter, Meminfo [meterFileSize]byte
	Disk                           struct {
		Type, BlockSize, Blocks, Free, Available int64
		_                                        [10]int64
	}
}

const meterFileSize = 256

// meterProgram returns a Linux executable that prints a meterOutput, or nil for an unknown architecture.
func meterProgram(architecture string) []byte {
	sleep := func(d time.Duration) systemCall {
		return systemCall{"nanosleep", [3]any{littleEndian(int64(0), d.Nanoseconds())}}
	}
	open := func(path string) systemCall { return systemCall{"openat", [3]any{0, []byte(path + "\x00")}} }
	read := func(file int) systemCall {
		const firstDescriptor = 3
		return systemCall{"read", [3]any{firstDescriptor + file, outputAt(file * meterFileSize), meterFileSize}}
	}
	return program(architecture, binary.Size(meterOutput{}),
		open("/proc/stat"), open("/proc/stat"), open("/proc/meminfo"),
		sleep(meterSettling), read(0), sleep(meterInterval), read(1), read(2),
		systemCall{"statfs", [3]any{[]byte("/\x00"), outputAt(3 * meterFileSize)}},
	)
}

// hostMeasurement is the result of a run of the meter.
type hostMeasurement struct {
	usage providers.HostUsage
	err   error
	time  time.Time
}

// MeasureHost implements providers.HostMeter. No call of an engine reports these numbers, so a container reads them.
func (p *Provider) MeasureHost(ctx context.Context, host string) (providers.HostUsage, error) {
	return call(p, host, func(e *engine) (providers.HostUsage, error) {
		// A caller that leaves does not end the measurement: the next one gets it.
		measured := e.probes.DoChan(meterName, func() (any, error) {
			return e.recentMeasurement(context.WithoutCancel(ctx)), nil
		})
		select {
		case result := <-measured:
			m := result.Val.(*hostMeasurement)
			return m.usage, m.err
		case <-ctx.Done():
			return providers.HostUsage{}, e.failed(ctx.Err(), "measure the usage")
		}
	})
}

func (e *engine) recentMeasurement(ctx context.Context) *hostMeasurement {
	if last := e.lastMeasurement.Load(); last != nil && time.Since(last.time) < meterMemory {
		return last
	}
	ctx, cancel := context.WithTimeout(ctx, meterTimeout)
	defer cancel()
	usage, err := e.runMeter(ctx)
	if err != nil {
		err = e.blameDisk(ctx, e.failed(err, "measure the usage"))
	}
	m := &hostMeasurement{usage: usage, err: err, time: time.Now()}
	e.lastMeasurement.Store(m)
	return m
}

func (e *engine) runMeter(ctx context.Context) (providers.HostUsage, error) {
	if _, err := e.measure(ctx); err != nil {
		return providers.HostUsage{}, err
	}
	architecture := e.knownFacts().architecture
	program := meterProgram(architecture)
	if program == nil {
		return providers.HostUsage{}, fmt.Errorf("there is no meter for the architecture %s", architecture)
	}
	image := probeImage{e, meterName}
	defer image.unload(ctx)
	if err := image.load(ctx, program); err != nil {
		return providers.HostUsage{}, err
	}
	var output meterOutput
	if err := image.run(ctx, nil, &output); err != nil {
		return providers.HostUsage{}, err
	}
	return output.usage()
}

func (o *meterOutput) usage() (providers.HostUsage, error) {
	busyBefore, allBefore := cpuTicks(string(o.StatBefore[:]))
	busyAfter, allAfter := cpuTicks(string(o.StatAfter[:]))
	total := numbersAfter(string(o.Meminfo[:]), "MemTotal:")
	available := numbersAfter(string(o.Meminfo[:]), "MemAvailable:")
	if allAfter <= allBefore || len(total) == 0 || len(available) == 0 {
		return providers.HostUsage{}, errors.New("containers cannot read /proc/stat and /proc/meminfo")
	}
	usedBlocks := o.Disk.Blocks - o.Disk.Free
	return providers.HostUsage{
		CPUPercent:       min(100, 100*float64(busyAfter-busyBefore)/float64(allAfter-allBefore)),
		MemoryUsedBytes:  (total[0] - available[0]) << 10,
		MemoryTotalBytes: total[0] << 10,
		DiskUsedBytes:    usedBlocks * o.Disk.BlockSize,
		DiskTotalBytes:   (usedBlocks + o.Disk.Available) * o.Disk.BlockSize, // as df counts, without root's reserve
	}, nil
}

// cpuTicks returns the time that all cores have worked, and that which has passed for them, from /proc/stat.
func cpuTicks(stat string) (busy, all int64) {
	const idle, ioWait, guest = 3, 4, 8 // the time of guests is counted in the columns before it, too
	ticks := numbersAfter(stat, "cpu")
	for column, n := range ticks[:min(len(ticks), guest)] {
		all += n
		if column != idle && column != ioWait {
			busy += n
		}
	}
	return busy, all
}

// numbersAfter returns the numbers of the first line that begins with the word.
func numbersAfter(text, word string) (numbers []int64) {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) == 0 || fields[0] != word {
			continue
		}
		for _, field := range fields[1:] {
			if n, err := strconv.ParseInt(field, 10, 64); err == nil {
				numbers = append(numbers, n)
			}
		}
		break
	}
	return numbers
}
