// Asks Django or Flask for its effective settings, which no reading of the sources can tell.
import { posix } from 'node:path';
import type { ObservedWrite, TryRequest } from '@idunn/schemas';
import { z } from 'zod';
import { generating, isDjango, manageFile } from './messages.ts';
import { setting, type TrialFinding, type TrialStart } from './model.ts';
import { linesWith, prefixOf, variableNamesIn } from './suspects.ts';

const MARK = 'idunn-settings ';
/**
 * Python that prints the settings. It prints the secret key only if no variable supplied it: such a key is in the
 * repository, or was made for this trial. It reads /proc/self/environ, because `os.environ` also has what the app
 * loaded from a committed `.env`.
 */
const REPORT = `import json, os
key = key.decode('latin1') if isinstance(key, bytes) else str(key or '')
given = [pair.partition('=')[2] for pair in open('/proc/self/environ', errors='replace').read().split(chr(0))]
inside = lambda path: os.path.realpath(path).startswith(os.path.realpath('.') + '/')
print('${MARK}' + json.dumps(dict(debug=bool(debug), key=None if key and key in given else key,
  uploads=os.path.relpath(os.path.realpath(uploads)) if uploads and inside(uploads) else None)))`;
const DJANGO = `from django.conf import settings
from django.apps import apps
from django.db.models import FileField
has_files = any([isinstance(f, FileField) for f in sum([list(m._meta.fields) for m in apps.get_models()], [])])
debug, key, uploads = settings.DEBUG, settings.SECRET_KEY, has_files and str(settings.MEDIA_ROOT)`;
const FLASK = `debug, key, uploads = app.debug, app.secret_key, str(app.config.get('UPLOAD_FOLDER') or '')`;
const flask = (app: string): string => `import sys; sys.path.insert(0, '.')
from gunicorn.util import import_app
app = import_app(${JSON.stringify(app)})
${FLASK}`;
/** An image's command is not in the recipe, so the app is found as the command `flask` finds it. */
const FLASK_IN_IMAGE = `import os, flask.cli
app = flask.cli.ScriptInfo(os.environ.get('FLASK_APP'), set_debug_flag=False).load_app()
${FLASK}`;

const reported = z.object({ debug: z.boolean(), key: z.string().nullable(), uploads: z.string().nullable() });

export function settingsCommands(start: Omit<TrialStart, 'seen'>): NonNullable<TryRequest['commands']> {
  const { path = '', module = path, args = [], image } = start.recipe.service ?? {};
  if (isDjango(start)) {
    // The code gets its own globals through `exec`, because lambdas cannot see the scope of Django's shell.
    const words = ['shell', '-c', `exec(${JSON.stringify(`${DJANGO}\n${REPORT}`)}, {})`];
    const command =
      image === undefined ? { file: manageFile(start), args: words } : { args: ['python', 'manage.py', ...words] };
    return [{ name: 'Django', ...command }];
  }
  const app = args.find((word) => typeof word === 'string' && /^[a-z_][\w.]*:[a-z_]\w*(?:\(.*\))?$/i.test(word));
  const hasFlask = start.facts.texts.some(({ text }) => text.includes('Flask('));
  if (hasFlask && image) return [{ name: 'Flask', args: ['python3', '-c', `${FLASK_IN_IMAGE}\n${REPORT}`] }];
  const isFlask = hasFlask && module.endsWith('gunicorn');
  return isFlask && typeof app === 'string' ? [{ name: 'Flask', args: ['-c', `${flask(app)}\n${REPORT}`] }] : [];
}

/**
 * The settings that the trial's command printed. `null` if no command ran; without `value` if its output is unreadable.
 */
function settingsOf({ seen }: TrialStart): { readonly of: string; readonly value?: z.infer<typeof reported> } | null {
  const run = seen.runs.find(({ kind }) => kind === 'command');
  if (run === undefined) return null;
  const line = run.output.split('\n').findLast((text) => text.startsWith(MARK)) ?? '';
  try {
    return { of: run.name, value: reported.parse(JSON.parse(line.slice(MARK.length))) };
  } catch {
    return { of: run.name };
  }
}

/** The directory for uploads, as if the app had written it. A start alone writes nothing there. */
export function uploadsOf(start: TrialStart): readonly ObservedWrite[] {
  const { uploads = null } = settingsOf(start)?.value ?? {};
  if (uploads === null || start.recipe.service?.image !== undefined) return [];
  const path = posix.join(start.recipe.service?.cwd ?? '', uploads);
  return [{ place: 'release', store: null, path, kind: 'directory', bytes: 0, existed: false }];
}

export function settingsFindings(start: TrialStart): readonly TrialFinding[] {
  const { of: framework, value } = settingsOf(start) ?? {};
  if (framework === undefined) return [];
  if (value === undefined) {
    const remedy = 'Check yourself that debug mode is off, and that the secret key is not in the repository.';
    return [{ id: 'no settings', kind: 'question', what: `${framework} did not tell its settings`, remedy }];
  }

  const switches = variableNamesIn(linesWith(start, 'DEBUG'), /^(?:\w+_)?DEBUG$/).slice(0, 2);
  const debug: TrialFinding = value.debug
    ? {
        id: 'debug',
        kind: 'fault',
        what: `${framework} runs in debug mode, which shows code and settings to everybody`,
        remedy: 'Turn it off in the settings, and commit.',
        attempts: ['False', '0', ''].flatMap((off) => switches.map((name) => setting(name, off))),
      }
    : { id: 'no debug', kind: 'seen', what: `${framework} says that debug mode is off` };

  // An empty key means that the app has none. `null` means that a variable supplied it.
  if (value.key === '') return [debug];
  if (value.key === null) return [debug, { id: 'key', kind: 'seen', what: 'its secret key comes from a variable' }];
  const lines = linesWith(start, value.key);
  const names = [
    ...variableNamesIn(lines, /SECRET|KEY/),
    ...variableNamesIn(linesWith(start, 'SECRET'), /SECRET_KEY$/),
  ];
  const attempts = [...new Set([...names, `${prefixOf(start)}_SECRET_KEY`])].slice(0, 3).map(generating);
  const remedy = 'Read it from os.environ["SECRET_KEY"], commit, and run idunn try again.';
  // A key that is not in the sources is only a question: the app may have generated it, and kept it in a store.
  const what =
    lines.length > 0
      ? 'its secret key is in the repository, so whoever reads that can forge sessions'
      : 'its secret key comes from no variable, and may change with each start';
  return [debug, { id: 'public key', kind: lines.length > 0 ? 'fault' : 'question', what, remedy, attempts }];
}
