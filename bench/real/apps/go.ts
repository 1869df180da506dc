import type { App } from '../app.ts';

const CHI = 'github.com/go-chi/chi/v5';
const MAIN = `package main

import (
	"log"
	"net/http"
	"os"

	"${CHI}"
)

func main() {
	router := chi.NewRouter()
	router.Get("/", func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("Hello")) })
	router.Get("/version", func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("version-0")) })
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), router))
}
`;

export const app: App = {
  origin: 'a server with the router chi, without state',
  needs: ['go'],
  versionFile: 'main.go',
  async generate(workspace) {
    await workspace.write('main.go', MAIN);
    await workspace.run('go', 'mod', 'init', 'example.com/hello');
    await workspace.run('go', 'get', `${CHI}@v5.2.0`);
  },
  async upgrade(workspace) {
    await workspace.run('go', 'get', `${CHI}@v5.2.1`);
  },
  byHand: {
    // The machine's cache would hold this very change from an earlier run.
    steps: () => [['sh', '-c', 'GOCACHE="$PWD/.cache" go build -o hello .']],
    start: (port) => ['env', `PORT=${port}`, './hello'],
  },
};
