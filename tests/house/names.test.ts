import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf } from './lib/repository.ts';

/** One meaning that two packages declare, because neither may import the other. */
const DECLARED_TWICE = {
  // The SDK has no dependency, so it declares what it signs itself.
  Envelope: ['kernel', 'workload'],
  Header: ['kernel', 'workload'],
  Json: ['kernel', 'workload'],
  JsonObject: ['kernel', 'workload'],
  PresenceState: ['readiness', 'workload'],
  // The driver reads it from a socket and imports nothing of the attendant.
  AttendantMetrics: ['attendant', 'drivers'],
};

const DECLARATION = /^(export )?(?:declare |abstract )*(?:type|interface|class) (\w+)/gm;
const EXPORT_LIST = /^export (?:type )?\{([^}]*)\};/gm;

/** Each exported type name with several declarations, and their packages. A re-export or an alias declares nothing. */
function clashesOf({ files }: Repository): Record<string, string[]> {
  const declared = [...files.values()].flatMap(({ room, code }) => {
    if (room === null) return [];
    const listed = [...code.matchAll(EXPORT_LIST)].flatMap(([, names = '']) => names.split(/\W+/));
    return [...code.matchAll(DECLARATION)].flatMap(([, exported, name = '']) =>
      exported !== undefined || listed.includes(name) ? [{ name, room }] : [],
    );
  });
  const clashes = [...Map.groupBy(declared, ({ name }) => name)].filter(([, all]) => all.length > 1);
  return Object.fromEntries(clashes.map(([name, all]) => [name, all.map(({ room }) => room).toSorted()]));
}

test('no exported type name is declared with two meanings', () => {
  assert.deepEqual(clashesOf(readRepository()), DECLARED_TWICE);
});

test('a second declaration is seen; a private type, a re-export and a comment are let through', () => {
  const texts = {
    'packages/a/src/one.ts': 'export interface Place {}\nexport type Slot = 1;\n',
    'packages/a/src/testing/two.ts': 'export abstract class Place {}\ntype Slot = 2;\n',
    'packages/b/src/three.ts': 'type Place = 3;\nexport type { Place };\n/*\nexport type Slot = 3;\n*/\n',
    'packages/b/src/index.ts': "export type { Place as Slot } from './three.ts';\n",
  };
  assert.deepEqual(clashesOf(repositoryOf(new Map(Object.entries(texts)))), { Place: ['a', 'a', 'b'] });
});

/** Names that say nothing to a newcomer. A bundle of dependencies is a `…Deps` or a `…Context`. */
const PRIVATE_NAME = /(?:Ground|Teller|Means|Book|Desk|Hearing|Vigil|Door|Amiss|AtHand|^ground|^hearing|^Told)$/;
const ANY_DECLARATION = /(?:\b(?:type|interface|class|const|let|function\*?) |#)(\w+)/g;

/** A released name may stay as an alias or a field, because neither is matched. */
const privateNames = ({ files }: Repository): string[] =>
  [...files.values()]
    .filter(({ role, room }) => role === 'product' && room !== 'simulator')
    .flatMap(({ path, code }) =>
      [...code.matchAll(ANY_DECLARATION)].flatMap(([, name = '']) =>
        PRIVATE_NAME.test(name) ? `${path} ${name}` : [],
      ),
    );

test('the product declares no banned name', () => {
  assert.deepEqual(privateNames(readRepository()), []);
  const text = 'class JobBook { #ground = 1; }\nexport type { CallDeps as CallMeans };\nconst background = 1;\n';
  const path = 'packages/a/src/one.ts';
  assert.deepEqual(privateNames(repositoryOf(new Map([[path, text]]))), [`${path} JobBook`, `${path} ground`]);
});

/** Each of these once named many files with different jobs. */
const VAGUE_FILE = /(?:^|\/)(?:words|keepers?|standing|parts|shelf|seat|teeth|tooth)[./]/;
/** A backup in parts is the product's own term. */
const vagueFiles = (paths: Iterable<string>): string[] =>
  [...paths].filter((path) => VAGUE_FILE.test(path.replace('/backups/parts/', '/')));

test('every file and folder is named for what it holds', () => {
  assert.deepEqual(vagueFiles(readRepository().files.keys()), []);
  const vague = ['a/words.ts', 'a/keeper.test.ts', 'a/parts/table.tsx', 'a/backups/parts/parts.ts'];
  assert.deepEqual(vagueFiles([...vague, 'a/passwords.ts', 'a/backups/parts/scan.ts']), vague);
});
