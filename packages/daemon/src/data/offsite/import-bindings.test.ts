import assert from 'node:assert/strict';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { type Binding, boundWebsites, parseBinding } from '@idunn/config';
import { removeTree } from '@idunn/kernel/ownership';
import type { DaemonContext } from '../../core/context.ts';
import { bindingsInBackup, fitBindings, withDataDirectory } from './import-bindings.ts';

const textWith = (root: string): string => `schema = "idunn.binding/v1"
target = "shop"
[source]
push = true
minimum_revision = "${'a'.repeat(40)}"
[state]
root = "${root}"
[environment]
DATA = "${root}"
DATABASE_URL = { text = "sqlite://${root}/app.db", always = true }
NEIGHBOUR = "/srv/shopping/list"
`;
const parsed = (text: string): Binding => must(parseBinding(text, '/fleet/bindings/shop.toml')).binding;

test('variables that name the old data directory follow the data', () => {
  const old = textWith('/srv/shop');
  assert.deepEqual(parsed(withDataDirectory(old, parsed(old), '/srv/shop-2')), parsed(textWith('/srv/shop-2')));
});

test('a website whose port is taken here gets another, and its paths go with it', async () => {
  const project = (target: string, websites: string) => {
    const text = textWith(`/srv/${target}`).replace('"shop"', `"${target}"`);
    return must(parseBinding(`${text}[compose]\n${websites}`, `/fleet/bindings/${target}.toml`));
  };
  const blog = project('blog', '[route]\nlisten = { port = 8101 }');
  const shop = project(
    'shop',
    `[route]\nlisten = { port = 8443 }\nnames = ["a.org"]
[compose.websites.admin]\nto = "admin:80"\nlisten = { port = 8101 }
[compose.websites.api]\nto = "api:80"\nlisten = { port = 8101 }\nprefixes = ["/api"]`,
  );
  const fleet = { directory: '/fleet', last: { fleet: { bindings: new Map([['blog', blog]]) } } };
  const { bindings } = must(await fitBindings({ fleet } as unknown as DaemonContext, [shop]));
  const [first, admin, api] = bindings
    .flatMap(({ binding }) => boundWebsites(binding))
    .map(({ listen }) => listen.port);
  assert.deepEqual([first, admin === 8_101, api], [8_443, false, admin]);
});

test('an app brings the projects that it needs with their parts, unless they are here already', async (t) => {
  const backup = await mkdtemp(join(tmpdir(), 'import-'));
  t.after(() => removeTree(backup));
  await mkdir(join(backup, 'bindings'));
  const textOf = (target: string): string => textWith(`/srv/${target}`).replace('"shop"', `"${target}"`);
  const sharing = '[compose]\ngrants = ["shared-network:backend"]\n';
  const texts = {
    shop: `${textOf('shop')}${sharing}[link.store]\nservice = "store"`,
    store: textOf('store') + sharing,
    'store-search': `part_of = "store"\n${textOf('store-search')}`,
    blog: textOf('blog') + sharing,
  };
  for (const [target, text] of Object.entries(texts)) await writeFile(join(backup, 'bindings', `${target}.toml`), text);
  const brought = async (here: string) =>
    must(await bindingsInBackup(backup, 'shop', '/fleet', (target) => target === here)).map(
      (one) => one.binding.target,
    );
  assert.deepEqual(await brought(''), ['store-search', 'store', 'shop']);
  assert.deepEqual(await brought('store'), ['shop']);
});
