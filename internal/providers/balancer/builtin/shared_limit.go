package builtin

import (
	"net"
	"sync"
)

// slots bound connections, each of which has an entry. A nil value has no free slot.
type slots chan struct{}

// sharingListener lets the two ports of a pool share its max-connections, and so its file descriptors. While no slot is
// free, one accepted connection waits here, and the others in the kernel.
type sharingListener struct {
	net.Listener
	shared  slots
	reserve slots // of this port, for when the shared ones are taken

	closed chan struct{}
	once   sync.Once
}

func (l *sharingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	taken := l.take()
	if taken == nil {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	return &slotSocket{socket: conn.(socket), release: sync.OnceFunc(func() { <-taken })}, nil
}

// take returns the slots in which it has taken one, or nil if the listener is closed first.
func (l *sharingListener) take() slots {
	select {
	case l.shared <- struct{}{}:
		return l.shared
	default:
	}
	select {
	case l.shared <- struct{}{}:
		return l.shared
	case l.reserve <- struct{}{}:
		return l.reserve
	case <-l.closed:
		return nil
	}
}

func (l *sharingListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

type slotSocket struct {
	socket
	release func()
}

func (c *slotSocket) Close() error {
	defer c.release()
	return c.socket.Close()
}
