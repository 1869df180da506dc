import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, rmdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { splitWords } from '@idunn/client/words';
import { decline } from '@idunn/install/system';
import { decodeText } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import type { Environment } from './environment.ts';

const REMEDY = 'Set EDITOR to an editor that waits until you close the file, such as nano or "code --wait".';

/** A private file on this computer. It stays until `discard`, so no failure loses what the user typed. */
export interface EditorFile {
  readonly path: string;
  /** Opens the text in the user's editor, and returns what was saved. */
  edit(text: string): Promise<Answer<string>>;
  /** Applies both the user's and somebody else's changes to `base`. Marks conflicts as Git does; `null` without Git. */
  merge(yours: string, base: string, server: string): Promise<string | null>;
  discard(): Promise<void>;
}

export async function openEditorFile(environment: Environment, name: string): Promise<EditorFile> {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-edit-'));
  const path = join(directory, name);
  return {
    path,
    async edit(text) {
      await writeFile(path, text, { mode: 0o600 });
      const failure = await runEditor(environment, path);
      if (failure !== null) return decline('files-unusable', `${failure}.`, { remedy: REMEDY });
      const read = await readFile(path).then(decodeText, () => null);
      if (read !== null && 'text' in read) return answered(read.text);
      return decline('files-unusable', `${path} cannot be read as text.`, { remedy: 'Save it as UTF-8.' });
    },
    async merge(yours, base, server) {
      const sides = { yours, base, server };
      for (const [side, text] of Object.entries(sides)) await writeFile(join(directory, side), text);
      // Ignore the exit code, which is only the number of conflicts.
      const merged = await runToEnd('git', ['merge-file', '--stdout', ...Object.keys(sides)], { cwd: directory });
      for (const side of Object.keys(sides)) await rm(join(directory, side));
      return merged.stdout || null;
    },
    async discard() {
      await rm(path, { force: true });
      // The directory stays if the editor has left a backup file in it.
      await rmdir(directory).catch(() => undefined);
    },
  };
}

/** Opens the file in the user's editor. Returns what went wrong, or `null`. */
function runEditor(environment: Environment, file: string): Promise<string | null> {
  const isWindows = process.platform === 'win32';
  const defaultEditor = isWindows ? 'notepad' : existsSync('/usr/bin/nano') ? 'nano' : 'vi';
  const editor = environment.variable('VISUAL')?.trim() || environment.variable('EDITOR')?.trim() || defaultEditor;
  const words = existsSync(editor) ? [editor] : splitWords(editor);
  // On Windows, `code` is a batch file, which only cmd.exe starts.
  const [program = '', ...rest] = isWindows ? ['cmd.exe', '/d', '/c', 'call', ...words] : words;
  const child = spawn(program, [...rest, file], { stdio: 'inherit' });
  // Ignore Ctrl-C while the editor runs, because it is meant for the editor.
  const stopIgnoring = environment.onInterrupt(() => {});
  return new Promise<string | null>((done) => {
    child.on('error', (error) => done(`The editor ${editor} did not start: ${error.message}`));
    child.on('close', (code, signal) => done(code === 0 ? null : `The editor ${editor} ended with ${code ?? signal}`));
  }).finally(stopIgnoring);
}
