import { entries, userFinal, userRetryable } from './entry.ts';

export const secretsErrors = entries({
  'secret-not-set': userRetryable({
    reason: 'No value is stored for a secret.',
    remedy: 'Store it with idunn secret set SERVICE NAME. idunn secret list SERVICE shows what is missing.',
  }),
  'secret-not-text': userRetryable({
    reason: 'A secret is bound to a variable, but its value is not UTF-8 text or holds a NUL character.',
    remedy: 'Store it in base64, or give it to the program as a file.',
  }),
  'secret-command-failed': userRetryable({
    reason: 'The command of a secret gave no value.',
    remedy: 'Run the command as the daemon’s user to see why. Idunn never shows its output, which may hold the value.',
  }),
  'secret-key-unusable': userRetryable({
    reason: 'The machine’s key does not decrypt a stored secret.',
    remedy:
      'Put secrets.key back into the state directory with mode 0600. If it is lost, delete what is left of it and set each secret again.',
  }),
  'secret-exists': userFinal({
    reason: 'A new deploy key would replace a stored secret.',
    remedy: 'Choose another name, or add --replace and give the Git server the new public half.',
  }),
  'secret-in-use': userRetryable({
    reason: 'The live release needs the secret for its next start.',
    remedy: 'Take the secret out of any recipe and the binding, run idunn up SERVICE, and remove it then.',
  }),
  'secret-not-stored': userFinal({
    reason: 'The binding takes the secret from a file or a command, so a stored value would not be used.',
    remedy: 'Change the value at its source, or write stored = true in the binding’s [secret.NAME].',
  }),
  'secret-input-invalid': userFinal({
    reason: 'The value or the env file cannot be read, and nothing was stored.',
    remedy: 'Give a value on standard input, or a file with one NAME=VALUE on each line.',
  }),
  'secrets-too-many': userFinal({
    reason: 'A service would have more than 256 stored secrets.',
    remedy: 'Remove those that idunn secret list SERVICE shows as unbound.',
  }),
});
