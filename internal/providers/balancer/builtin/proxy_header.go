package builtin

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// The PROXY protocol, as in HAProxy's doc/proxy-protocol.txt.
const (
	proxyV1Signature = "PROXY "
	proxyV1MaxLength = 107
	proxyV2Signature = "\r\n\r\n\x00\r\nQUIT\n"

	proxyV2Local = 0x20 // version 2, a connection of the proxy itself
	proxyV2Proxy = 0x21 // version 2, a client's connection
	proxyV2TCP4  = 0x11
	proxyV2TCP6  = 0x21

	proxyV2TypeSSL   = 0x20 // of a TLV
	proxyV2ClientSSL = 0x01 // a flag in its first byte

	httpsPort = 443
)

// proxiedClient is the sender that a PROXY header names. It is a net.Addr.
type proxiedClient struct {
	netip.AddrPort
	// usedTLS reports that the header says so, or that the client has connected to the port of HTTPS.
	usedTLS bool
}

func (proxiedClient) Network() string { return "tcp" }

// beginsWithProxyHeader reports whether the first bytes of a connection look like a PROXY header.
func beginsWithProxyHeader(data []byte) bool {
	return bytes.HasPrefix(data, []byte(proxyV1Signature)) || bytes.HasPrefix(data, []byte(proxyV2Signature))
}

// errNoBytes is the end of a connection before its first byte. Checks of TCP look like that.
var errNoBytes = errors.New("the connection ended without data")

// readProxyHeader reads a PROXY header of version 1 or 2 and returns the client, which is zero if the header
// names none. It reads no byte beyond the header, so the rest can be spliced, or stay in the kernel while a client is held.
func readProxyHeader(r io.Reader) (proxiedClient, error) {
	start := make([]byte, len(proxyV2Signature), proxyV1MaxLength) // every header is longer
	n, err := io.ReadFull(r, start)
	switch {
	case n == 0:
		return proxiedClient{}, fmt.Errorf("%w: %w", errNoBytes, err)
	case err != nil:
		return proxiedClient{}, fmt.Errorf("it is incomplete after %q: %w", start[:n], err)
	case string(start) == proxyV2Signature:
		return readProxyV2(r)
	case bytes.HasPrefix(start, []byte(proxyV1Signature)):
		return readProxyV1(r, start)
	}
	return proxiedClient{}, fmt.Errorf("the connection begins with %q instead", start)
}

// readProxyV1 reads the rest of a line such as "PROXY TCP4 192.0.2.7 10.0.0.1 40000 443\r\n".
func readProxyV1(r io.Reader, line []byte) (proxiedClient, error) {
	var next [1]byte
	for line[len(line)-1] != '\n' {
		if len(line) == proxyV1MaxLength {
			return proxiedClient{}, fmt.Errorf("its line does not end within %d bytes", proxyV1MaxLength)
		}
		if _, err := io.ReadFull(r, next[:]); err != nil {
			return proxiedClient{}, fmt.Errorf("it is incomplete after %q: %w", line, err)
		}
		line = append(line, next[0])
	}
	client, isValid := parseProxyV1(string(line))
	if !isValid {
		return proxiedClient{}, fmt.Errorf("its line %q is malformed", line)
	}
	return client, nil
}

func parseProxyV1(line string) (client proxiedClient, isValid bool) {
	text, isComplete := strings.CutSuffix(line, "\r\n")
	if !isComplete {
		return proxiedClient{}, false
	}
	fields := strings.Split(text, " ") // PROXY, protocol, two addresses, two ports
	if fields[1] == "UNKNOWN" {
		return proxiedClient{}, true
	}
	if len(fields) != 6 {
		return proxiedClient{}, false
	}
	source := parseProxyV1Address(fields[1], fields[2], fields[4])
	destination := parseProxyV1Address(fields[1], fields[3], fields[5])
	return proxiedClient{source, destination.Port() == httpsPort}, source.IsValid() && destination.IsValid()
}

// parseProxyV1Address returns zero unless the address is one of the protocol.
func parseProxyV1Address(protocol, host, port string) netip.AddrPort {
	address, addressErr := netip.ParseAddr(host)
	number, portErr := strconv.ParseUint(port, 10, 16)
	isTCP4 := protocol == "TCP4" && address.Is4()
	isTCP6 := protocol == "TCP6" && address.Is6() && address.Zone() == ""
	fitsProtocol := isTCP4 || isTCP6
	if addressErr != nil || portErr != nil || !fitsProtocol {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(address.Unmap(), uint16(number))
}

// readProxyV2 reads what follows the signature: command, protocol, length, and content of that length.
func readProxyV2(r io.Reader) (proxiedClient, error) {
	var fixed [4]byte
	if _, err := io.ReadFull(r, fixed[:]); err != nil {
		return proxiedClient{}, fmt.Errorf("it is incomplete after the signature of version 2: %w", err)
	}
	command := fixed[0]
	protocol := fixed[1]
	length := binary.BigEndian.Uint16(fixed[2:])
	if command != proxyV2Local && command != proxyV2Proxy {
		return proxiedClient{}, fmt.Errorf("its version and command are %#x, not 0x20 or 0x21", command)
	}
	var content bytes.Buffer // grows with what arrives, not with what is announced
	if _, err := io.CopyN(&content, r, int64(length)); err != nil {
		return proxiedClient{}, fmt.Errorf("it lacks some of the %d bytes that it announces: %w", length, err)
	}
	switch {
	case command == proxyV2Proxy && protocol == proxyV2TCP4:
		return parseProxyV2(content.Bytes(), net.IPv4len)
	case command == proxyV2Proxy && protocol == proxyV2TCP6:
		return parseProxyV2(content.Bytes(), net.IPv6len)
	}
	return proxiedClient{}, nil
}

// parseProxyV2 parses two addresses of the size, two ports, and TLVs.
func parseProxyV2(content []byte, size int) (proxiedClient, error) {
	endpointsLength := 2*size + 4
	if len(content) < endpointsLength {
		return proxiedClient{}, fmt.Errorf("its length is %d, and its addresses need %d bytes", len(content), endpointsLength)
	}
	address, _ := netip.AddrFromSlice(content[:size]) // of 4 or 16 bytes
	sourcePort := binary.BigEndian.Uint16(content[2*size:])
	destinationPort := binary.BigEndian.Uint16(content[2*size+2:])
	usedTLS := destinationPort == httpsPort || saysTLS(content[endpointsLength:])
	return proxiedClient{netip.AddrPortFrom(address.Unmap(), sourcePort), usedTLS}, nil
}

// saysTLS looks for the TLV about the client's TLS. Each has a type, two bytes of length, and a value.
func saysTLS(tlvs []byte) bool {
	for len(tlvs) > 3 {
		length := int(binary.BigEndian.Uint16(tlvs[1:]))
		if tlvs[0] == proxyV2TypeSSL && length > 0 {
			return tlvs[3]&proxyV2ClientSSL != 0
		}
		tlvs = tlvs[min(3+length, len(tlvs)):]
	}
	return false
}
