package process

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/lastwords"
)

// followInterval is how often a followed log is read for new output.
const followInterval = 200 * time.Millisecond

// ReadLog returns the output of an instance's process. Output that was discarded because the log had grown too long is
// left out. Lines have no times, so Since leaves out all of a log that was last written before it, and nothing of others.
func (p *Provider) ReadLog(ctx context.Context, _, instance string, options providers.LogOptions) (providers.Log, error) {
	if err := checkInstance(instance); err != nil {
		return providers.Log{}, err
	}
	log := providers.Log{File: p.paths.instance(instance, logFile), WorkingDirectory: p.paths.instance(instance, workFile)}
	file, err := os.Open(log.File)
	if errors.Is(err, fs.ErrNotExist) {
		log = providers.Log{File: p.paths.oldLog(instance)}
		file, err = os.Open(log.File)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return log, providers.Errorf(providers.NotFound, "no output of %s is kept", instance)
	}
	if err != nil {
		return log, asUnavailable(err, "read the log of %s", instance)
	}
	start, err := tailOffset(file, options.Tail)
	reader := &logReader{File: file, ctx: ctx, follow: options.Follow, home: p.paths.instance(instance)}
	if f, _, _ := p.read(instance); f.record.Spec.Job != nil {
		reader.exit = p.paths.instance(instance, exitFile)
		if options.Tail < 0 { // the job's own zeros are no hole
			start, _ = file.Seek(0, unix.SEEK_DATA) // 0 in an empty file
		}
	}
	if info, unknown := file.Stat(); unknown == nil && info.ModTime().Before(options.Since) {
		start = info.Size()
	}
	if err == nil {
		_, err = file.Seek(start, io.SeekStart)
	}
	if err != nil {
		_ = file.Close()
		return log, asUnavailable(err, "read the log of %s", instance)
	}
	log.ReadCloser = reader
	return log, nil
}

// tailOffset returns where the last lines begin; below 0 lines: where the kept output begins. bound replaces the
// beginning of a long log by a hole, which reads as zeros.
func tailOffset(file io.ReadSeeker, lines int) (int64, error) {
	const block = 32 << 10
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil || lines == 0 {
		return end, err
	}
	buffer := make([]byte, block)
	found, last := 0, end
	for end > 0 { // ends at the beginning of the file
		n := min(end, block)
		end -= n
		if _, err := file.Seek(end, io.SeekStart); err != nil {
			return 0, err
		}
		if _, err := io.ReadFull(file, buffer[:n]); err != nil {
			return 0, err
		}
		for i := n - 1; i >= 0; i-- {
			switch {
			case buffer[i] == 0:
				return end + i + 1, nil
			case buffer[i] == '\n' && end+i != last-1: // the newline at the end ends the last line
				if found++; found == lines {
					return end + i + 1, nil
				}
			}
		}
	}
	return 0, nil
}

// logReader reads a log and, if follow is set, waits for more until the machine is removed.
type logReader struct {
	*os.File
	ctx    context.Context // of the call that the output is for
	follow bool
	home   string // the instance's directory
	exit   string // of a job: the file that ends the log when it appears
}

func (r *logReader) Read(p []byte) (int, error) {
	for {
		if err := r.ctx.Err(); err != nil {
			return 0, err
		}
		// Looked at before the read: the last output is read before the end is returned.
		_, missing := os.Stat(r.home)
		_, unfinished := os.Stat(r.exit)
		n, err := r.File.Read(p)
		if n > 0 || !errors.Is(err, io.EOF) || !r.follow || missing != nil || unfinished == nil {
			return n, err
		}
		if err := r.followBound(); err != nil {
			return 0, err
		}
		if err := providers.Pause(r.ctx, followInterval); err != nil {
			return 0, err
		}
	}
}

// followBound moves the position back if bound has removed the beginning of the file.
func (r *logReader) followBound() error {
	position, err := r.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	info, err := r.Stat()
	if err != nil || info.Size() >= position {
		return err
	}
	removed := (position - info.Size() + boundBlock - 1) / boundBlock * boundBlock
	_, err = r.Seek(max(0, position-removed), io.SeekStart)
	return err
}

// lastLine returns the line that tells most at the end of a process's output, or "".
func (p paths) lastLine(instance string, mask *providers.Mask) string {
	const searched = 32 << 10 // a stack trace may follow the error
	file, err := os.Open(p.instance(instance, logFile))
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()
	if _, err := file.Seek(-searched, io.SeekEnd); err != nil {
		_, _ = file.Seek(0, io.SeekStart) // it is shorter
	}
	end, _ := io.ReadAll(io.LimitReader(file, searched))
	return lastwords.Of(mask.Apply(string(end)))
}
