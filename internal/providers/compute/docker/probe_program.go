package docker

import (
	"debug/elf"
	"encoding/binary"
)

// These programs call getrlimit(RLIMIT_NOFILE), and write its two numbers to standard output.
var (
	limitsOnAMD64 = []byte{
		0x48, 0x83, 0xec, 16, // sub rsp, 16
		0x48, 0x89, 0xe6, // mov rsi, rsp
		0xbf, 7, 0, 0, 0, // mov edi, RLIMIT_NOFILE
		0xb8, 97, 0, 0, 0, // mov eax, SYS_getrlimit
		0x0f, 0x05, // syscall
		0xbf, 1, 0, 0, 0, // mov edi, STDOUT_FILENO
		0xba, 16, 0, 0, 0, // mov edx, 16
		0xb8, 1, 0, 0, 0, // mov eax, SYS_write
		0x0f, 0x05, // syscall
		0x31, 0xff, // xor edi, edi
		0xb8, 60, 0, 0, 0, // mov eax, SYS_exit
		0x0f, 0x05, // syscall
	}
	limitsOnARM64 = []uint32{
		0xd10043ff, // sub sp, sp, 16
		0x910003e1, // mov x1, sp
		0xd28000e0, // mov x0, RLIMIT_NOFILE
		0xd2801468, // mov x8, SYS_getrlimit
		0xd4000001, // svc 0
		0xd2800020, // mov x0, STDOUT_FILENO
		0xd2800202, // mov x2, 16
		0xd2800808, // mov x8, SYS_write
		0xd4000001, // svc 0
		0xd2800000, // mov x0, 0
		0xd2800ba8, // mov x8, SYS_exit
		0xd4000001, // svc 0
	}
)

// limitsProgram returns a Linux executable that prints its limit of open files, or nil for another architecture.
func limitsProgram(architecture string) []byte {
	switch architecture {
	case "amd64":
		return executable(elf.EM_X86_64, limitsOnAMD64)
	case "arm64":
		return executable(elf.EM_AARCH64, limitsOnARM64)
	}
	return nil
}

// executable returns an ELF file with one segment: its headers, followed by the code.
func executable(machine elf.Machine, code any) (file []byte) {
	const (
		address     = 0x400000
		headerSize  = 64
		segmentSize = 56
		codeOffset  = headerSize + segmentSize
	)
	header := elf.Header64{
		Ident: [16]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(elf.ET_EXEC), Machine: uint16(machine), Version: uint32(elf.EV_CURRENT),
		Entry: address + codeOffset, Phoff: headerSize, Ehsize: headerSize, Phentsize: segmentSize, Phnum: 1,
	}
	size := uint64(codeOffset + binary.Size(code))
	segment := elf.Prog64{
		Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X),
		Vaddr: address, Filesz: size, Memsz: size, Align: 1 << 16,
	}
	for _, part := range []any{header, segment, code} {
		file, _ = binary.Append(file, binary.LittleEndian, part) // each has a fixed size
	}
	return file
}
