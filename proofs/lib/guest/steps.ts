import { fencesOf } from '../manual/blocks.ts';

/** One claim: the script, run in the app's repository, succeeds and prints all that is expected. */
export interface Step {
  readonly says: string;
  readonly script: string;
  readonly expected: readonly RegExp[];
}

const RECIPE = 'deployment/idunn/recipe.toml';
const BINDING = '/etc/idunn/bindings/notes.toml';
/** Without a list of features, the parser would leave some kinds of rules unenforced. */
const FEATURES = '/machine/tools/usr/share/apparmor-features/features';
const DEPLOY = 'git add .; git commit --quiet --message=Change; idunn up';
const CURL = 'curl --silent --show-error --fail';
const ROUTE = 'http://127.0.0.1:8100';
const NOTES = /^\["buy apples"\]/m;

const TUTORIAL = fencesOf('docs/tutorial/without-containers.md');
const fromTutorial = (name: string): string => TUTORIAL.find(({ file }) => file === name)?.text ?? '';
const append = (file: string, text: string): string => `cat >> ${file} <<'END'\n${text}\nEND`;

const MIGRATION = `import os, sqlite3
database = sqlite3.connect(os.environ['DATABASE_PATH'], isolation_level=None)
database.execute('CREATE TABLE IF NOT EXISTS tags AS SELECT upper(text) FROM notes')`;
const BUILD = `import os
with open('built.txt', 'w') as report:
    print('built as root:', os.getuid() == 0, 'sees the fleet:', os.path.exists('/etc/idunn'), file=report)`;
const RECIPE_ADDITIONS = `[release_command]
path = "migrate.py"
interpreter = "python3"
[runner.build]
programs = ["python3"]
[[step]]
id = "build"
profile = "build"
argv = ["python3", "build.py"]`;
const BINDING_ADDITIONS = `[runner.build]
kind = "bubblewrap"
allowed_programs = { python3 = "/usr/bin/python3" }
[previews]
domain = "previews.localhost"
data = "copy"
neutralise = [{ what = "notes", statement = "UPDATE notes SET text = 'scrubbed'" }]
scrub = ["/usr/bin/python3", "migrate.py"]`;

/** In order: each step builds on those before it. */
export const STEPS: readonly Step[] = [
  {
    says: 'the guest has systemd, only control groups v2, and no network device but its loopback',
    script: 'cat /proc/1/comm; stat --file-system --format=%T /sys/fs/cgroup; ls /sys/class/net',
    expected: [/^systemd\ncgroup2fs\nlo\n$/],
  },
  {
    says: 'a child of bubblewrap can change its user, until the profile denies it the capability',
    script: `bwrap --bind / / setpriv --reuid=1 id
      apparmor_parser --config-file=/dev/null --policy-features=${FEATURES} /machine/guest/bwrap.profile
      ! bwrap --bind / / setpriv --reuid=1 id`,
    expected: [/^uid=1\(/, /setresuid failed: Operation not permitted/],
  },
  {
    says: 'setup, init and up take the tutorial’s app live',
    script: `${append('notes.py', fromTutorial('notes.py'))}
      git init --initial-branch=main; git config user.name Ada; git config user.email ada@example.org
      git add .; git commit --message=Notes
      idunn setup --yes
      idunn init --port 8100 --health /healthz
      ${DEPLOY}
      git tag first
      ${CURL} --data 'buy apples' --output /dev/null ${ROUTE}
      ${CURL} ${ROUTE}`,
    expected: [/Trying notes on throwaway data/, /✔ rehearsal/, NOTES],
  },
  {
    says: 'the tutorial’s mistake is stopped on the copy, with its own error',
    script: `rm notes.py
      ${append('notes.py', fromTutorial('broken.py'))}
      ${DEPLOY} || git revert --no-edit HEAD
      ${CURL} ${ROUTE}`,
    expected: [/The rehearsal of notes failed/, /RuntimeError: a mistake/, NOTES],
  },
  {
    says: 'a version with a build step and a migration is rehearsed, gets real requests, and goes live',
    script: `${append('migrate.py', MIGRATION)}
      ${append('build.py', BUILD)}
      ${append(RECIPE, RECIPE_ADDITIONS)}
      ${append(BINDING, BINDING_ADDITIONS)}
      sed --in-place '/^.state.$/a transition = "migrate"' ${BINDING}
      ${DEPLOY} --plain`,
    expected: [/the release command: expected gap/, /tried 1 real request on the copy/],
  },
  {
    says: 'exec runs as the service, reads the migrated data, and cannot write there',
    script: `idunn exec notes -- sh -c 'whoami
      sqlite3 "$DATABASE_PATH" "SELECT * FROM tags"
      ! touch "$DATABASE_PATH"'`,
    expected: [/^idunn-notes$/m, /^BUY APPLES$/m, /Read-only file system/],
  },
  {
    says: 'the build step ran in a sandbox',
    script: 'idunn exec notes -- cat built.txt',
    expected: [/built as root: False sees the fleet: False/],
  },
  {
    says: 'a preview serves a scrubbed copy',
    script: `git switch --create idea
      idunn preview up | tee /tmp/preview
      git switch main
      password=$(grep --only-matching --perl-regexp 'with the password \\K[\\w-]+' /tmp/preview)
      ${CURL} --user "preview:$password" "$(grep --only-matching --max-count=1 'http://[^ ]*' /tmp/preview)"`,
    expected: [/^\["scrubbed"\]/m],
  },
  {
    says: 'a migration that breaks a page runs only on the copy, where the replay stops it',
    script: `${append('migrate.py', "database.execute('ALTER TABLE notes DROP COLUMN text')")}
      ${DEPLOY} || git revert --no-edit HEAD
      ${CURL} ${ROUTE}`,
    expected: [/GET \/ dropped the connection/, /no such column: text/, NOTES],
  },
  {
    says: 'backup --try starts the app on a backup',
    script: 'idunn backup notes; idunn backup notes --try',
    expected: [/✔ verified/, /passed its health check on this data/],
  },
  {
    says: 'a rollback serves the first version, with the data',
    script: `git rev-parse --short=7 first; idunn rollback; ${CURL} ${ROUTE}`,
    expected: [/^(\w+)\n.*notes is rolled back and live at \1/s, NOTES],
  },
  {
    says: 'the profile still confines what others start with bubblewrap',
    script: 'bwrap --bind / / cat /proc/self/attr/current',
    expected: [/unpriv_bwrap \(enforce\)/],
  },
  {
    says: 'doctor calls the sandbox and the rehearsals good',
    script: 'idunn doctor',
    expected: [/good +sandbox /, /good +rehearsals /],
  },
  {
    says: 'once the kernel refuses new mount namespaces, doctor calls neither good',
    script: 'echo 0 > /proc/sys/user/max_mnt_namespaces; ! idunn doctor',
    expected: [/bad +sandbox /, /(?:bad|note) +rehearsals /],
  },
];
