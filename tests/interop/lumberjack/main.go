// Writes standard input to app.log through lumberjack, and rotates at each empty line. With an argument, it compresses.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"

	"gopkg.in/natefinch/lumberjack.v2"
)

func main() {
	logger := &lumberjack.Logger{Filename: "app.log", Compress: len(os.Args) > 1}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var err error
		if input.Text() == "" {
			err = logger.Rotate()
		} else {
			_, err = fmt.Fprintln(logger, input.Text())
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}
