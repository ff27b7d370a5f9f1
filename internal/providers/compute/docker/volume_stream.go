package docker

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"io"
	"path"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/sys/heap"
)

const streamBuffer = 256 << 10

// stream passes the archive of a volume to a copier of the target. The archive has the top directory, too, with its
// owner and mode.
func (c *volumeCopy) stream(ctx context.Context, from *engine, name, copier string) error {
	defer heap.StartStream()()
	reader, err := from.createReader(ctx, copierPrefix, name, false)
	if err != nil {
		return err
	}
	defer from.closeCopier(ctx, reader)
	reading, stopReading := context.WithCancel(ctx)
	defer stopReading()
	archive, err := from.client().CopyFromContainer(reading, reader, client.CopyFromContainerOptions{SourcePath: copierPath})
	if err != nil {
		return from.failed(err, "read volume %s", name)
	}
	defer func() { _ = archive.Content.Close() }()
	body, pipe := io.Pipe()
	relayed := make(chan error, 1)
	go func() {
		err := relayArchive(pipe, archive.Content, c.progressed)
		if err != nil && !errors.Is(err, io.ErrClosedPipe) {
			err = from.failed(err, "read volume %s", name)
		}
		pipe.CloseWithError(err)
		relayed <- err
	}()
	chunks := bufio.NewReaderSize(body, streamBuffer) // or net/http sends three SSH packets for each 32 KiB
	options := client.CopyToContainerOptions{DestinationPath: path.Dir(copierPath), Content: chunks}
	_, err = c.target.client().CopyToContainer(ctx, copier, options)
	_ = body.Close()
	stopReading()
	relayErr := <-relayed
	if err != nil {
		return c.notWritten(ctx, name, err)
	}
	return relayErr
}

func (c *volumeCopy) progressed(bytes int) {
	c.stall.Reset(copyStall)
	c.Progress(bytes)
}

// notWritten asks for the cause, since an engine that fails closes the connection before its response is read.
func (c *volumeCopy) notWritten(ctx context.Context, name string, err error) error {
	if fault := diskFault.FindString(errors.Join(err, c.target.checkDisk(ctx)).Error()); fault != "" {
		err = errors.New(fault)
	}
	return c.target.failed(err, "write volume %s", name)
}

// relayArchive copies a tar archive, and fails unless that ends with its end marker. An engine would unpack one that
// breaks off between two files without an error.
func relayArchive(to io.Writer, from io.Reader, progressed func(bytes int)) error {
	const endMarker = 1024
	buffered := bufio.NewWriterSize(to, streamBuffer)
	counted := &countingWriter{Writer: buffered, progressed: progressed}
	archive := tar.NewReader(io.TeeReader(from, counted))
	chunk := make([]byte, streamBuffer)
	for { // ends with the archive
		before := counted.bytes
		_, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF) && counted.bytes-before >= endMarker:
			return buffered.Flush()
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		}
		for err == nil {
			_, err = archive.Read(chunk)
		}
		if !errors.Is(err, io.EOF) {
			return err
		}
	}
}

type countingWriter struct {
	io.Writer
	bytes      int64
	progressed func(bytes int)
}

func (w *countingWriter) Write(p []byte) (int, error) {
	w.bytes += int64(len(p))
	w.progressed(len(p))
	return w.Writer.Write(p)
}
