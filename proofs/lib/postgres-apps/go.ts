import { fourDigits, type PostgresApp } from './versions.ts';

const MAIN = `package main

import (
	"context"
	"embed"
	"encoding/json"
	"log"
	"net/http"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed migrations
var migrations embed.FS
var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func main() {
	pool := must(pgxpool.New(ctx, os.Getenv("DATABASE_URL")))
	must(pool.Exec(ctx, "CREATE TABLE IF NOT EXISTS applied (name text PRIMARY KEY)"))
	for _, file := range must(migrations.ReadDir("migrations")) {
		tx := must(pool.Begin(ctx))
		if must(tx.Exec(ctx, "INSERT INTO applied VALUES ($1) ON CONFLICT DO NOTHING", file.Name())).RowsAffected() == 1 {
			must(tx.Exec(ctx, string(must(migrations.ReadFile("migrations/"+file.Name())))))
		}
		must(0, tx.Commit(ctx))
	}
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { json.NewEncoder(w).Encode(version) })
	http.HandleFunc("/notes", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == "POST" {
			must(pool.Exec(ctx, insert, r.URL.Query().Get("id")))
			return
		}
		json.NewEncoder(w).Encode(must(pgx.CollectRows(must(pool.Query(ctx, list)), pgx.RowTo[string])))
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
}
`;

/** A Go program with pgx, which prepares its statements. It has no release command, and migrates when it starts. */
export const go: PostgresApp = {
  needs: 'go',
  async generate(workspace) {
    await workspace.write('main.go', MAIN);
    await workspace.run('go', 'mod', 'init', 'example.org/notes');
    await workspace.run('go', 'get', 'github.com/jackc/pgx/v5/pgxpool@v5.8.0');
  },
  async write(workspace, number, { name, columns }, migration) {
    const names = columns.map((one) => one.name).join(', ');
    const values = columns.map(({ value }) => JSON.stringify(value).replaceAll('"', "'")).join(', ');
    await workspace.write(
      'queries.go',
      `package main\n\nconst version = ${number}\nconst list = "SELECT key FROM ${name}"\n` +
        `const insert = "INSERT INTO ${name} (key, ${names}) VALUES ($1, ${values}) RETURNING ${names}"\n`,
    );
    if (migration !== undefined) await workspace.write(`migrations/${fourDigits(number)}.sql`, `${migration.sql};\n`);
  },
};
