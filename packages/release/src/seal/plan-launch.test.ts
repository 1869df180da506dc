import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ArtifactFile, compilePlan, faultsOf, type Plan, parseRecipe, sealedArtifact } from '@idunn/config';
import { binding, factsFor, fleetOf, hostFacts, recipe, refusalOf, valueOf } from '@idunn/config/testing';
import { digestBytes, type Outcome, seen } from '@idunn/kernel';
import { sealRelease } from '../seal/seal.ts';

const INTERPRETERS = ['java', 'node', 'python3', 'sh'];
const bound = (more = ''): string => `
schema = "idunn.binding/v1"
target = "app"
${INTERPRETERS.map((name) => `[interpreter.${name}]\npath = "/usr/bin/${name}"`).join('\n')}
[source]
origin = "/srv/app"
ref = "refs/heads/main"
minimum_revision = "${'0'.repeat(40)}"
[endpoint]
[route]
listen = { port = 8080 }
${more}`;
const asked = (service: string, health = ''): string => `
schema = "idunn.recipe/v1"
target = "app"
[[artifact]]
id = "app"
path = "."
kind = "directory"
[service]
artifact = "app"
protocol = "http"
routed = true
${service}
[health]
kind = "http"
path = "/"
${health}`;

function planOf(service: string, health = '', more = ''): Outcome<Plan> {
  const [document, granted] = [recipe(asked(service, health)), binding(bound(more))];
  const interpreters = INTERPRETERS.map((name) => [`/usr/bin/${name}`, seen(digestBytes(name))] as const);
  return compilePlan({
    fleet: fleetOf(granted),
    machine: 'local',
    binding: granted,
    recipe: document,
    facts: factsFor(document),
    hostFacts: hostFacts({ interpreters: Object.fromEntries(interpreters) }),
  });
}

const file = (path: string, more: Partial<ArtifactFile> = {}): ArtifactFile => ({
  path,
  digest: digestBytes(path),
  bytes: 1,
  executable: false,
  ...more,
});
const sealed = (plan: Plan, ...files: ArtifactFile[]) =>
  sealRelease(plan, [sealedArtifact('app', 'directory', files)], '', 'ed25519:00');

test('an interpreter is given its own words, and a module in place of the path of its entry', () => {
  const jar = valueOf(planOf('path = "app.jar"\ninterpreter = "java"\ninterpreter_args = ["-Xmx64m", "-jar"]'));
  assert.partialDeepStrictEqual(jar.launch.program, {
    entry: { artifact: 'app', path: 'app.jar' },
    args: [{ literal: '-Xmx64m' }, { literal: '-jar' }],
  });
  const module = 'path = "lib/gunicorn/__main__.py"\ninterpreter = "python3"\ninterpreter_args = ["-m"]\n';
  const python = valueOf(planOf(`${module}module = "gunicorn"\nargs = ["web:app"]`));
  assert.partialDeepStrictEqual(python.launch.program, { args: [{ literal: '-m' }], module: 'gunicorn' });
  const plain = valueOf(planOf('path = "server.js"\ninterpreter = "node"'));
  assert.deepEqual(Object.keys(plain.launch.program).toSorted(), ['digest', 'entry', 'kind', 'origin', 'path']);
});

test('what the binding gives and the recipe does not ask for is named', () => {
  const more = '[environment]\nDEBUG = "1"\nPORT = "1"\nTOKEN = "1"';
  const plan = planOf('path = "a.js"\ninterpreter = "node"\nrequired_environment = ["PORT"]', '', more);
  assert.deepEqual(valueOf(plan).unasked, ['environment.DEBUG', 'environment.TOKEN']);
  assert.equal('unasked' in valueOf(planOf('path = "a.js"\ninterpreter = "node"')), false);
});

test('what a start script turns into is what the release is sealed with', () => {
  const script = 'path = "start.sh"\ninterpreter = "sh"\n[service.becomes]\npath = "web.py"\ninterpreter = "python3"';
  const plan = valueOf(planOf(script));
  const release = valueOf(sealed(plan, file('start.sh'), file('web.py')));
  assert.equal(release.executableDigest, digestBytes('python3'));
  assert.deepEqual(release.entry, { artifact: 'app', path: 'web.py', digest: digestBytes('web.py') });
  assert.equal(refusalOf(sealed(plan, file('web.py'))).code, 'entry-missing');
  assert.equal(refusalOf(sealed(plan, file('start.sh'))).code, 'entry-missing');
});

test('a working directory is in the plan only where it is asked for, and must hold sealed files', () => {
  const service = 'path = "apps/a/main.js"\ninterpreter = "node"';
  assert.ok(!('cwd' in valueOf(planOf(service)).launch));
  const plan = valueOf(planOf(`${service}\ncwd = "apps/b"`));
  assert.equal(plan.launch.cwd?.path, 'apps/b');
  assert.ok(sealed(plan, file('apps/a/main.js'), file('apps/b/x')).ok);
  assert.match(refusalOf(sealed(plan, file('apps/a/main.js'), file('apps/bx'))).reason, /service\.cwd/);
  assert.ok(!parseRecipe(asked(`${service}\ncwd = "../x"`), 'recipe.toml').ok);
});

test('an entry is found through the links that lead to it, and a link that leads nowhere is none', () => {
  const plan = valueOf(planOf('path = "node_modules/.bin/red"\ninterpreter = "node"'));
  const link = (text: string) => file('node_modules/.bin/red', { link: text });
  const release = valueOf(sealed(plan, link('../red/red.js'), file('node_modules/red/red.js')));
  assert.equal(release.entry?.digest, digestBytes('node_modules/red/red.js'));
  assert.equal(refusalOf(sealed(plan, link('../red/red.js'))).code, 'entry-missing');
  assert.equal(refusalOf(sealed(plan, link('red'))).code, 'entry-missing');
});

test('words for an interpreter need one, and what a script turns into is admitted like the program itself', () => {
  const faults = (service: string): string[] =>
    faultsOf(refusalOf(parseRecipe(asked(service), 'recipe.toml'))).map(({ message }) => message);
  assert.deepEqual(
    faults('path = "run"\ninterpreter_args = ["-x"]\nmodule = "m"\n[service.becomes]\nartifact = "x"\nmodule = "n"'),
    [
      'no [[artifact]] has the id "x"',
      'service.interpreter_args: there is no service.interpreter to pass it to',
      'service.module: there is no service.interpreter to pass it to',
      'service.becomes.module: there is no service.becomes.interpreter to pass it to',
    ],
  );
  const ruby = planOf('path = "run"\n[service.becomes]\npath = "a.rb"\ninterpreter = "ruby"');
  assert.deepEqual(
    faultsOf(refusalOf(ruby)).map(({ message }) => message),
    ['the binding has no interpreter "ruby"'],
  );
});

test('a program is asked as a user asks it through its route: under a name of it, and as by TLS', () => {
  const headers = (health: string, more: string): unknown => {
    const plan = valueOf(planOf('path = "server.js"\ninterpreter = "node"', health, more));
    return plan.health.kind === 'attended' && plan.health.probe.kind === 'http' && plan.health.probe.headers;
  };
  const tls = '[route.tls]\ncertificate = "/c.pem"\nkey = "/k.pem"';
  assert.equal(headers('', ''), undefined);
  assert.deepEqual(headers('host = "shop.example"', ''), { host: 'shop.example' });
  assert.deepEqual(headers('', 'names = ["a.example", "b.example"]'), { host: 'a.example' });
  assert.deepEqual(headers('host = "b.example"', `names = ["*.example"]\n${tls}`), {
    host: 'b.example',
    'x-forwarded-proto': 'https',
  });
});
