// Released versions print paths such as docs/recipe.md. The package and the site keep each path as a redirect.
import { writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** Where each former page of `docs/` is now. */
export const REDIRECTS = {
  binding: 'reference/binding.md',
  containers: 'guides/containers.md',
  errors: 'reference/errors.md',
  firewall: 'guides/server.md#the-firewall',
  fleet: 'reference/fleet.md',
  'guides/compose-apps': 'guides/catalogue.md#a-compose-file-without-a-repository',
  'guides/compose-previews': 'guides/previews.md',
  'guides/compose-questions': 'reference/compose-questions.md',
  'guides/compose-websites': 'guides/certificates.md#several-websites',
  'guides/links': 'guides/dependencies.md',
  'guides/nginx': 'guides/proxies.md#behind-an-existing-nginx',
  'guides/python-sqlite': 'guides/node-sqlite.md',
  'guides/region-projects': 'guides/two-machines.md',
  'guides/region-servers': 'reference/regions.md#added-servers',
  'guides/revoking': 'guides/rollback.md#revoke-a-build',
  'guides/splits': 'guides/rollouts.md#two-versions-side-by-side',
  'guides/terminal': 'guides/logs.md#a-terminal-in-the-dashboard',
  'guides/web-server': 'guides/manual-agent.md#example-a-web-server',
  'guides/web-worker': 'guides/node-sqlite.md#add-a-worker',
  haproxy: 'guides/proxies.md',
  json: 'reference/json.md',
  ladder: 'guides/ladder.md',
  machines: 'guides/machines.md',
  migrations: 'guides/migrations.md',
  nginx: 'guides/proxies.md',
  nomad: 'guides/nomad.md',
  packages: 'guides/packages.md',
  processes: 'guides/jobs.md',
  recipe: 'reference/recipe.md',
  region: 'guides/region.md',
  'root-mode': 'guides/isolation.md',
  runners: 'guides/builds.md',
  secrets: 'guides/secrets.md',
  sources: 'guides/sources.md',
  static: 'guides/static.md',
  systemd: 'guides/systemd.md',
  'workload-protocol': 'reference/workload-protocol.md',
  'your-service': 'tutorial/without-containers.md',
};

/** Each former page, with the link from there to its successor. */
const relativeRedirects = () => Object.entries(REDIRECTS).map(([name, page]) => [name, relative(dirname(name), page)]);

/** Writes `NAME.md` into a copy of `docs/`. */
export function writeMarkdownRedirects(docs) {
  for (const [name, page] of relativeRedirects()) {
    writeFileSync(join(docs, `${name}.md`), `This page has moved to [${page}](${page}).\n`);
  }
}

/** Writes `NAME.html` into the built site's `docs/`. */
export function writeHtmlRedirects(docs) {
  for (const [name, page] of relativeRedirects()) {
    const href = page.replace('.md', '.html');
    const head = `<meta charset="utf-8"><meta http-equiv="refresh" content="0; url=${href}"><title>Moved</title>`;
    const body = `<p>This page has moved to <a href="${href}">${href}</a>.</p>`;
    writeFileSync(join(docs, `${name}.html`), `<!doctype html>\n${head}\n${body}\n`);
  }
}
