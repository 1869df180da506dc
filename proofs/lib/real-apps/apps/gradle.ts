import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type RealApp, recordsAt } from '../app.ts';

const MAIN = 'app/src/main/java/org/example/App.java';
const SERVER = `var database = java.sql.DriverManager.getConnection("jdbc:sqlite:notes.db");
        database.createStatement().execute("create table if not exists note (name text)");
        // Later changes of the schema.
        var address = new java.net.InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT")));
        var server = com.sun.net.httpserver.HttpServer.create(address, 0);
        server.createContext("/", exchange -> {
            var body = new App().getGreeting();
            try (exchange; var insert = database.prepareStatement("insert into note (name) values (?)")) {
                if (exchange.getRequestMethod().equals("POST")) {
                    insert.setString(1, exchange.getRequestURI().getQuery().substring("id=".length()));
                    insert.execute();
                } else if (exchange.getRequestURI().getPath().equals("/notes")) {
                    body = first(database, "select json_group_array(name) from note");
                } else if (exchange.getRequestURI().getPath().equals("/first")) {
                    body = first(database, "select json_object('name', max(name)) from note");
                }
                exchange.sendResponseHeaders(200, body.length());
                exchange.getResponseBody().write(body.getBytes());
            } catch (java.sql.SQLException error) {
                throw new java.io.IOException(error);
            }
        });
        server.start();
    }

    static String first(java.sql.Connection database, String query) throws java.sql.SQLException {
        try (var statement = database.createStatement(); var rows = statement.executeQuery(query)) {
            return rows.getString(1);
        }`;
const MIGRATION = `if (first(database, "select count(*) from pragma_table_info('note')").equals("1"))
            database.createStatement().execute("alter table note add column title text");`;

export const app: RealApp = {
  origin: 'gradle init --type java-application, with the HTTP server of the JDK and SQLite',
  needs: ['gradle', 'java'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    const answers = ['--type=java-application', '--java-version=17', '--project-name=notes', '--use-defaults'];
    await workspace.run('gradle', '--no-daemon', 'init', ...answers);
    // The wrapper and the plugin download Gradle and a JDK. Without them, the proof needs Maven Central alone.
    for (const path of ['gradlew', 'gradlew.bat', 'gradle/wrapper'])
      await rm(join(workspace.directory, path), { recursive: true });
    await workspace.edit('settings.gradle.kts', (text) => text.replace(/^plugins \{[^}]*\}/m, ''));
    await workspace.edit('app/build.gradle.kts', (text) =>
      text.replace('implementation(libs.guava)', 'implementation("org.xerial:sqlite-jdbc:3.46.1.3")'),
    );
    await workspace.edit(MAIN, (text) =>
      text.replace('args) {', 'args) throws Exception {').replace(/System\.out\.println.*/, SERVER),
    );
  },
  upgrade: (workspace) =>
    workspace.edit(MAIN, (text) =>
      text.replace('// Later changes of the schema.', MIGRATION).replace("'name', max(name)", "'title', max(title)"),
    ),
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
