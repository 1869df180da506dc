import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { EVERY_RULE } from '../testing/compose.ts';
import { factsOf } from '../testing/declared.ts';
import { composeReader, projectAt } from './files.ts';
import type { ComposeValue } from './interpolate.ts';
import { listed, tableOf } from './service.ts';

const COMPOSE = resolve(import.meta.dirname, '../../../../node_modules/.cache/compose/bin/docker-compose');
const skip = !existsSync(COMPOSE) && 'docker-compose is not installed';

for (const files of [['compose.yml'], ['compose.yml', 'deploy/prod.yml']]) {
  test(`${files.join(' with ')} is read as docker-compose config reads it`, { skip }, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'idunn-compose-'));
    for (const [path, text] of Object.entries(EVERY_RULE)) {
      await mkdir(dirname(join(folder.path, path)), { recursive: true });
      await writeFile(join(folder.path, path), text);
    }
    const words = [...files.flatMap((file) => ['-f', file]), '-p', 'a', 'config', '--format', 'json'];
    const printed = execFileSync(COMPOSE, words, { cwd: folder.path, env: { HOME: folder.path }, encoding: 'utf8' });
    const { services } = JSON.parse(printed.replaceAll('$$', '$').replaceAll(folder.path, '.')) as { services: object };
    const theirs = Object.entries(services).map(([name, one]) => {
      const { image, build, command, entrypoint, environment = {}, ports, volumes, depends_on, restart } = tableOf(one);
      const all = (list: unknown, ...keys: string[]) =>
        listed(list).map((item) => keys.map((key) => tableOf(item)[key] ?? ''));
      const waits = Object.keys(tableOf(depends_on)).toSorted();
      const lists = [all(ports, 'target', 'protocol'), all(volumes, 'type', 'source', 'target', 'read_only'), waits];
      return [name, [image, tableOf(build)['context'], command, entrypoint, environment, restart ?? '', ...lists]];
    });
    const texts = (values?: readonly ComposeValue[]) => values?.map(({ text }) => text) ?? null;
    const ours = projectAt('', composeReader(await factsOf(EVERY_RULE, {}, files)), files).services.map((one) => [
      one.name,
      [
        one.image?.text,
        one.build && `./${one.build.context}`,
        texts(one.command),
        texts(one.entrypoint),
        Object.fromEntries([...one.environment].map(([name, { text }]) => [name, text])),
        one.restart,
        one.ports.filter(({ isPublished }) => isPublished).map(({ target, protocol }) => [target, protocol]),
        one.mounts.map(({ type, source, target, isReadOnly }) => [type, source.text, target, isReadOnly || '']),
        [...one.dependsOn.keys()].toSorted(),
      ],
    ]);
    assert.deepEqual(Object.fromEntries(ours), Object.fromEntries(theirs));
  });
}
