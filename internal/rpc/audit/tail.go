package audit

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
)

// Tail calls use with the last lines of the newest file, at most the given number, and with follow with each new line until
// ctx ends. The lines have no line breaks.
func (l *Log) Tail(ctx context.Context, lines int, follow bool, use func(line []byte) error) error {
	from, err := os.Open(l.settings.File)
	if errors.Is(err, fs.ErrNotExist) && !follow {
		return nil
	}
	var rest []byte // of a line that is being written
	if err == nil {
		if err := seekLines(from, lines); err != nil {
			return errors.Join(err, from.Close())
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	defer func() { _ = from.Close() }()
	for {
		next := <-l.changed // taken before reading, so that no line is missed
		l.changed <- next
		again := l.isReplaced(from)
		if from != nil {
			if rest, err = readLines(from, rest, use); err != nil {
				return err
			}
		}
		if again {
			_ = from.Close()
			if from, err = os.Open(l.settings.File); err != nil {
				return err
			}
			rest = nil
			continue
		}
		if !follow {
			return nil
		}
		select {
		case <-next:
		case <-l.stopped:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// isReplaced reports whether another file has the log's path by now. Nothing is added to the old one any more.
func (l *Log) isReplaced(from *os.File) bool {
	newest, err := os.Stat(l.settings.File)
	if err != nil {
		return false
	}
	if from == nil {
		return true
	}
	read, err := from.Stat()
	return err == nil && !os.SameFile(newest, read)
}

// readLines calls use with each whole line up to the end, and returns what follows the last one.
func readLines(from io.Reader, rest []byte, use func([]byte) error) ([]byte, error) {
	part := make([]byte, 64<<10)
	for {
		n, err := from.Read(part)
		rest = append(rest, part[:n]...)
		for {
			line, after, whole := bytes.Cut(rest, []byte("\n"))
			if !whole {
				break
			}
			if err := use(line); err != nil {
				return nil, err
			}
			rest = after
		}
		if err == io.EOF {
			return rest, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// seekLines moves to the beginning of the last lines.
func seekLines(of *os.File, lines int) error {
	end, err := of.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	part := make([]byte, 64<<10)
	for end > 0 {
		n := min(int64(len(part)), end)
		if _, err := of.ReadAt(part[:n], end-n); err != nil {
			return err
		}
		for i := n - 1; i >= 0; i-- {
			if part[i] != '\n' {
				continue
			}
			if lines--; lines < 0 {
				_, err := of.Seek(end-n+i+1, io.SeekStart)
				return err
			}
		}
		end -= n
	}
	_, err = of.Seek(0, io.SeekStart)
	return err
}
