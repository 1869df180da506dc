import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding, parseRecipe } from '@idunn/config';
import { type VersionFacts, versionWarnings } from './mismatches.ts';

function warningsOf(facts: Partial<VersionFacts>, { tools = '', bound = '' } = {}): string {
  const recipe = parseRecipe(
    `schema = "idunn.recipe/v1"\ntarget = "shop"\ndefaults = "2027"\ntools = { ${tools} }
service = { path = "a.js", interpreter = "node" }\nhealth.path = "/"`,
    'recipe.toml',
  );
  const binding = parseBinding(
    `schema = "idunn.binding/v1"\ntarget = "shop"\ninterpreter.node.path = "/usr/bin/node"\n${bound}
[source]\npush = true\nminimum_revision = "${'a'.repeat(40)}"\nrecipe = "apps/shop/deployment/idunn/recipe.toml"`,
    'shop.toml',
  );
  assert.ok(recipe.ok && binding.ok);
  const usual = { installed: [], files: {}, versions: { '/usr/bin/node': '20.19.1' } };
  return versionWarnings({ ...recipe.value, ...binding.value, ...usual, ...facts }).join('\n');
}
const installed = [{ name: 'node', asked: '22', version: '22.20.0' }] as const;

test('a version file that has left the recipe behind is named, with the line to write', () => {
  const changed = {
    '.nvmrc': 'lts/krypton\r\n',
    '.tool-versions': 'nodejs 24\n',
    'apps/shop/package.json': '{ "engines": { "node": "24.x" } }',
  };
  for (const [file, text] of Object.entries(changed)) {
    const warning = warningsOf({ installed, files: { [file]: text } });
    assert.ok(warning.startsWith(`${file} asks for node 24`), warning);
    assert.match(warning, /22\.20\.0 runs.* write node = "24"/);
  }
});

test('files that agree, name no version or belong to something else give no warning', () => {
  const quiet = [
    { '.nvmrc': 'v22' },
    { '.nvmrc': 'lts/*' },
    { 'package.json': '{ "engines": { "node": ">=18" } }' },
    { '.nvmrc': '24', 'apps/shop/.nvmrc': '22' },
    { 'apps/other/.nvmrc': '24', '.python-version': '3.9' },
  ];
  for (const files of quiet) assert.equal(warningsOf({ installed, files: files as Record<string, string> }), '');
  const nearest = [{ name: 'node', asked: '22.1.0', version: '22.2.0' }] as const;
  assert.equal(warningsOf({ installed: nearest, files: { '.nvmrc': '22.1.0' } }), '');
  const java = [{ name: 'java', asked: '21', version: '21.0.4' }] as const;
  assert.equal(warningsOf({ installed: java, files: { 'pom.xml': '<java.version>17</java.version>' } }), '');
});

test('the binding’s own interpreter is compared with the files and with the recipe', () => {
  assert.equal(warningsOf({ files: { '.nvmrc': '20' } }, { tools: 'node = "20"' }), '');
  assert.match(
    warningsOf({ files: { '.nvmrc': '24' } }),
    /names \/usr\/bin\/node, which runs node 20\.19\.1.*node = "24"/,
  );
  const onAgent = warningsOf({}, { tools: 'node = "22"', bound: 'node = "web1"' });
  assert.match(onAgent, /^The recipe asks for node 22, .* Name another program there\. Or let Idunn install it/);
});
