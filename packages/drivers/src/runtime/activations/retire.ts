import { join } from 'node:path';
import { takeBack } from '@idunn/system';
import { DRAFT, isDirectory, namesIn, removeEmpty, unlinkIfThere } from '@idunn/system/files';
import { type ActivationFiles, isSegment } from './activation-directory.ts';

/**
 * Removes Idunn's files of an activation: keys and secrets first, the supervisor's record (`forget`) last. In that
 * order, an interrupted removal never looks like an activation that has yet to start. The program's own files stay.
 */
export async function removeActivation(files: ActivationFiles, forget: () => Promise<void>): Promise<void> {
  const { program, attendant } = files.keys;
  await takeBack(files.directory);
  for (const file of [program.activation, program.signer, attendant.activation, attendant.signer]) {
    await unlinkIfThere(file);
  }
  await takeBack(files.secrets);
  for (const secrets of [files.secrets, files.keptSecrets]) await removeSecrets(secrets);
  const { document, socket, endpoint, activation, launch } = files;
  for (const file of [document, socket, endpoint, activation, launch]) await unlinkIfThere(file);
  await forget();
  await unlinkIfThere(files.rootLink);
  for (const directory of [files.directory, files.own]) {
    for (const name of await namesIn(directory)) {
      if (name.endsWith(DRAFT)) await unlinkIfThere(join(directory, name));
    }
    await removeEmpty(directory);
  }
}

/** Deletes a secrets directory. If the program has replaced it with a symbolic link, only the link is removed. */
async function removeSecrets(directory: string): Promise<void> {
  if (!isDirectory(directory)) return unlinkIfThere(directory);
  for (const name of await namesIn(directory)) {
    if (isSegment(name)) await unlinkIfThere(join(directory, name));
  }
  await removeEmpty(directory);
}
