import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { type Binding, parseBinding } from '@idunn/config';
import { withDataDirectory } from './import-bindings.ts';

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
