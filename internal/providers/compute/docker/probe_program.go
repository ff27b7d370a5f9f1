package docker

import (
	"debug/elf"
	"encoding/binary"
)

// A probe's program is a list of system calls, because an image may have no shell, and a host no registry. Its only
// code is a loop that loads the next call's number and three arguments, and makes the call. The last call is exit.

// systemCall is one entry of the list. Each argument is an int, an outputAt, or a []byte that stands for its address.
type systemCall struct {
	name      string
	arguments [3]any
}

// outputAt is the address of a byte of the output, which starts as zeros.
type outputAt int

// processor is what a program needs to know about an architecture.
type processor struct {
	machine elf.Machine
	loop    any // of loopSize bytes; the list follows it
	numbers map[string]uint64
}

var processors = map[string]processor{
	"amd64": {
		machine: elf.EM_X86_64,
		loop: [loopSize]byte{
			0x48, 0x8d, 0x25, loopSize - 7, 0, 0, 0, // lea rsp, [list]
			0x58,       // next: pop rax
			0x5f,       // pop rdi
			0x5e,       // pop rsi
			0x5a,       // pop rdx
			0x0f, 0x05, // syscall
			0xeb, 0xf8, // jmp next
		},
		numbers: map[string]uint64{
			"read": 0, "write": 1, "nanosleep": 35, "exit": 60, "getrlimit": 97, "statfs": 137, "openat": 257,
			"syncfs": 306,
		},
	},
	"arm64": {
		machine: elf.EM_AARCH64,
		loop: [loopSize / 4]uint32{
			0x10000113, // adr x19, list
			0xa8c10268, // next: ldp x8, x0, [x19], 16
			0xa8c10a61, // ldp x1, x2, [x19], 16
			0xd4000001, // svc 0
			0x17fffffd, // b next
		},
		numbers: map[string]uint64{
			"statfs": 43, "openat": 56, "read": 63, "write": 64, "exit": 93, "nanosleep": 101, "getrlimit": 163,
			"syncfs": 267,
		},
	},
}

// The file has the ELF headers, the loop, the list, and the constants. The output is a segment of its own.
const (
	fileAddress   = 0x400000
	outputAddress = 0x500000
	headerSize    = 64
	segmentSize   = 56
	loopOffset    = headerSize + 2*segmentSize
	loopSize      = 32
	callSize      = 32
)

// program returns a Linux executable that makes the calls and then prints its output, or nil for an unknown architecture.
func program(architecture string, outputSize int, calls ...systemCall) []byte {
	p, isKnown := processors[architecture]
	if !isKnown {
		return nil
	}
	const standardOutput = 1
	calls = append(calls, systemCall{"write", [3]any{standardOutput, outputAt(0), outputSize}}, systemCall{name: "exit"})
	constantsAddress := fileAddress + loopOffset + loopSize + callSize*len(calls)
	var list []uint64
	var constants []byte
	for _, call := range calls {
		list = append(list, p.numbers[call.name])
		for _, argument := range call.arguments {
			value := 0
			switch a := argument.(type) {
			case int:
				value = a
			case outputAt:
				value = outputAddress + int(a)
			case []byte:
				value = constantsAddress + len(constants)
				constants = append(constants, a...)
			}
			list = append(list, uint64(value))
		}
	}
	return executable(p.machine, littleEndian(p.loop, list, constants), outputSize)
}

// executable returns an ELF file that starts at the first byte of its content.
func executable(machine elf.Machine, content []byte, outputSize int) []byte {
	const alignment = 1 << 16 // the largest size of a page
	header := elf.Header64{
		Ident: [16]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(elf.ET_EXEC), Machine: uint16(machine), Version: uint32(elf.EV_CURRENT),
		Entry: fileAddress + loopOffset, Phoff: headerSize, Ehsize: headerSize, Phentsize: segmentSize, Phnum: 2,
	}
	size := uint64(loopOffset + len(content))
	file := elf.Prog64{
		Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X),
		Vaddr: fileAddress, Filesz: size, Memsz: size, Align: alignment,
	}
	output := elf.Prog64{
		Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_W),
		Vaddr: outputAddress, Memsz: uint64(outputSize), Align: alignment,
	}
	return littleEndian(header, file, output, content)
}

// littleEndian encodes values of fixed sizes.
func littleEndian(values ...any) (encoded []byte) {
	for _, value := range values {
		encoded, _ = binary.Append(encoded, binary.LittleEndian, value) // it fails only for other types
	}
	return encoded
}
