// Programs on franz-go for the end-to-end tests: `clients member …`, `clients transfer …` and so on.
package main

import (
	"fmt"
	"os"
)

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func main() {
	programs := map[string]func([]string){
		"member": runMember, "transfer": runTransfer, "crowd": runCrowd, "console": runConsole,
		"login": runLogin,
	}
	if len(os.Args) < 2 || programs[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: clients member|transfer|crowd|console|login …")
		os.Exit(2)
	}
	programs[os.Args[1]](os.Args[2:])
}
