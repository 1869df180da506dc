// A usual Compose project with previews: a built website, and PostgreSQL with a named volume and a secret password.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Preview, PreviewList } from '@idunn/client';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { addProject, composeFleet, type Files, type Project, projectAt } from './compose-project.ts';
import type { Scope } from './fleet.ts';

export const DB_PASSWORD = 'the-password-of-production';
export const CUSTOMER = 'ada@customer.example';

/** Answers its version and the customers. It needs the database's password, and a directory that root has made. */
export const shopPage = (version: string): string => `#!/bin/sh
rows=$(psql "$DATABASE_URL" -Atc 'SELECT email FROM customers') && touch /app/cache/seen || echo 'Status: 503'
printf 'Content-Type: text/plain\\r\\n\\r\\n${version} %s' "$rows"
`;

export const SHOP: Files = {
  '.gitignore': '.env\n',
  '.env': `DB_PASSWORD=${DB_PASSWORD}\nDATABASE_URL=postgres://shop:${DB_PASSWORD}@db:5432/shop\n`,
  'page.sh': shopPage('main'),
  'schema.sql': 'CREATE TABLE customers (email text);\n',
  Dockerfile: `FROM postgres:14
WORKDIR /app
RUN --mount=type=cache,target=/cache mkdir /app/cache
COPY page.sh cgi-bin/index.cgi
ENTRYPOINT ["httpd", "-f", "-p", "80"]
`,
  'compose.yaml': `services:
  web:
    build: .
    ports: ['8080:80']
    environment: { DATABASE_URL: '\${DATABASE_URL}' }
    volumes: ['uploads:/uploads']
    depends_on: [db]
  db:
    image: postgres:14
    ports: ['127.0.0.1:5432:5432']
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: '\${DB_PASSWORD}' }
    volumes: ['data:/var/lib/postgresql/data', './schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro']
volumes: { data: {}, uploads: {} }
`,
};

export interface PreviewedProject extends Project {
  readonly daemonPid: number;
  /** Replaces the settings under `[previews]`. */
  allow(settings: string): Promise<void>;
  /** Commits to a branch, which begins at `main`. */
  push(branch: string, files: Files): Promise<void>;
  preview(branch: string): Promise<Preview>;
  /** The preview as a service. */
  service(branch: string): Promise<Project>;
  /** The status and the text of its front page. */
  visit(branch: string, password?: string): Promise<string>;
}

/** Deploys the project as `shop` with these `flags`. Its previews, and so their users, are removed with the scope. */
export async function previewedProject(
  scope: Scope,
  files: Files,
  ...flags: readonly string[]
): Promise<PreviewedProject> {
  const removingPreviews: Scope = {
    get passed() {
      return scope.passed;
    },
    diagnostic: (line) => scope.diagnostic(line),
    after: (endFleet) =>
      scope.after(async () => {
        const left = await list().catch(() => null);
        for (const { target } of left?.previews ?? []) await project.idunn('preview', 'down', target);
        await endFleet();
      }),
  };
  const project = await addProject(await composeFleet(removingPreviews), 'shop', files);
  const { fleet, repository } = project;
  const list = async (): Promise<PreviewList> => JSON.parse((await project.idunn('preview', 'list', '--json')).out);
  const preview = async (branch: string): Promise<Preview> =>
    (await list()).previews.find((one) => one.branch === branch) ?? assert.fail(`no preview of ${branch}`);
  const daemonPid = await fleet.daemon();
  await project.must('up', 'shop', '--yes', '--allow-root', ...flags);
  const file = join(fleet.directory, 'bindings/shop.toml');
  const source = `[source]\norigin = "${repository}"\nref = "refs/heads/main"\n`;
  const binding = (await readFile(file, 'utf8')).replace('[source]\n', source);
  return {
    ...project,
    preview,
    daemonPid,
    allow: (settings) => writeFile(file, `${binding}\n[previews]\ndomain = "previews.localhost"\n${settings}\n`),
    async push(branch, changed) {
      if (git(repository, 'branch', '--list', branch) === '') git(repository, 'branch', branch, 'main');
      git(repository, 'switch', '--quiet', branch);
      await project.commit(changed);
    },
    service: async (branch) => projectAt(fleet, (await preview(branch)).target, repository),
    async visit(branch, password) {
      const { previews, login } = await list();
      const { host, port } = new URL(previews.find((one) => one.branch === branch)?.url ?? '');
      const auth = `preview:${password ?? login?.password}`;
      return new Promise((resolve, reject) => {
        get({ host: '127.0.0.1', port, headers: { host }, auth, agent: false }, (answer) =>
          resolve(text(answer).then((body) => `${answer.statusCode} ${body}`)),
        ).on('error', reject);
      });
    },
  };
}

/** The files below a directory that hold a text. */
export function filesWith(directory: string, wanted: string): readonly string[] {
  const { stdout } = spawnSync('grep', ['-rlF', '--devices=skip', '--', wanted, directory], { encoding: 'utf8' });
  return stdout.split('\n').filter(Boolean);
}
