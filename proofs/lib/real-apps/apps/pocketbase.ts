import type { RealApp } from '../app.ts';

// As in PocketBase's guides "Extend with Go" and "Migrations".
const MAIN = `package main

import (
	"log"

	"github.com/pocketbase/pocketbase"
	"github.com/pocketbase/pocketbase/plugins/migratecmd"

	_ "notes/migrations"
)

func main() {
	app := pocketbase.New()
	migratecmd.MustRegister(app, app.RootCmd, migratecmd.Config{})
	if err := app.Start(); err != nil {
		log.Fatal(err)
	}
}
`;

const migration = (body: string): string => `package migrations

import (
	"github.com/pocketbase/pocketbase/core"
	m "github.com/pocketbase/pocketbase/migrations"
)

func init() {
	m.Register(func(app core.App) error {
${body}
		return app.Save(notes)
	}, nil)
}
`;

const CREATE = `		anybody := ""
		notes := core.NewBaseCollection("notes")
		notes.ListRule, notes.CreateRule = &anybody, &anybody
		notes.Fields.Add(&core.TextField{Name: "name"})`;

const ADD_COLOUR = `		notes, err := app.FindCollectionByNameOrId("notes")
		if err != nil {
			return err
		}
		notes.Fields.Add(&core.TextField{Name: "colour"})`;

/** The schema stays after a rollback, so a route tells which code serves. */
const COLOURS = `	app.OnServe().BindFunc(func(serve *core.ServeEvent) error {
		serve.Router.GET("/colours", func(request *core.RequestEvent) error {
			count, err := app.CountRecords("notes", dbx.NewExp("colour != ''"))
			if err != nil {
				return err
			}
			return request.JSON(200, count)
		})
		return serve.Next()
	})
	if err := app.Start()`;

const IMPORTS = `"github.com/pocketbase/dbx"
	"github.com/pocketbase/pocketbase"
	"github.com/pocketbase/pocketbase/core"`;

const RECORDS = '/api/collections/notes/records';

export const app: RealApp = {
  origin: 'PocketBase 0.36.8 from the Go module proxy',
  needs: ['go'],
  async generate(workspace) {
    await workspace.write('main.go', MAIN);
    await workspace.write('migrations/1700000000_notes.go', migration(CREATE));
    await workspace.run('go', 'mod', 'init', 'notes');
    await workspace.run('go', 'get', 'github.com/pocketbase/pocketbase@v0.36.8');
    await workspace.run('go', 'mod', 'tidy');
  },
  async upgrade(workspace) {
    await workspace.write('migrations/1700000001_colour.go', migration(ADD_COLOUR));
    await workspace.edit('main.go', (text) =>
      text.replace('\tif err := app.Start()', COLOURS).replace('"github.com/pocketbase/pocketbase"', IMPORTS),
    );
    await workspace.run('go', 'mod', 'tidy');
  },
  isUpgraded: async (url) => (await fetch(`${url}/colours`)).ok,
  records: {
    write: (url, name) => fetch(`${url}${RECORDS}`, { method: 'POST', body: new URLSearchParams({ name }) }),
    async read(url) {
      const names: string[] = [];
      for (let page = 1; ; page++) {
        const answer = await fetch(`${url}${RECORDS}?perPage=500&sort=name&page=${page}`);
        const { items } = (await answer.json()) as { items: { name: string }[] };
        if (items.length === 0) return names;
        names.push(...items.map(({ name }) => name));
      }
    },
  },
};
