// Righost boots a machine of the rig, runs its argument there as a script, and powers the machine off.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/asctl/as/test/rig"
)

func main() {
	machine, err := rig.Boot(context.Background(), "inner")
	if err != nil {
		log.Fatal(err)
	}
	output, err := machine.Run(context.Background(), os.Args[1])
	machine.PowerOff()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Print(output)
}
