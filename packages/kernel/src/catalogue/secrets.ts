import { entries, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const secretsErrors = entries({
  'secret-not-set': {
    reason: 'No value is stored for a secret.',
    remedy: 'Store it with idunn secret set TARGET NAME. idunn secret list TARGET shows what is missing.',
    ...USER_RETRYABLE,
  },
  'secret-not-text': {
    reason: 'A secret is bound to a variable, but its value is not UTF-8 text or holds a NUL character.',
    remedy: 'Store it in base64, or give it to the program as a file.',
    ...USER_RETRYABLE,
  },
  'secret-command-failed': {
    reason: 'The command of a secret gave no value.',
    remedy: 'Run the command as the daemon’s user to see why. Idunn never shows its output, which may hold the value.',
    ...USER_RETRYABLE,
  },
  'secret-key-unusable': {
    reason: 'The machine’s key does not decrypt a stored secret.',
    remedy:
      'Put secrets.key back into the state directory with mode 0600. If it is lost, delete what is left of it and set each secret again.',
    ...USER_RETRYABLE,
  },
  'secret-exists': {
    reason: 'A new deploy key would replace a stored secret.',
    remedy: 'Choose another name, or add --replace and give the Git server the new public half.',
    ...USER_FINAL,
  },
  'secret-in-use': {
    reason: 'The admitted release needs the secret for its next start.',
    remedy: 'Take the secret out of the recipe and the binding, run idunn up TARGET, and remove it then.',
    ...USER_RETRYABLE,
  },
  'secret-not-stored': {
    reason: 'The binding takes the secret from a file or a command, so a stored value would not be used.',
    remedy: 'Change the value at its source, or write stored = true in the binding’s [secret.NAME].',
    ...USER_FINAL,
  },
  'secret-input-invalid': {
    reason: 'The value or the env file cannot be read, and nothing was stored.',
    remedy: 'Give a value on standard input, or a file with one NAME=VALUE on each line.',
    ...USER_FINAL,
  },
  'secrets-too-many': {
    reason: 'A target would have more than 256 stored secrets.',
    remedy: 'Remove those that idunn secret list TARGET shows as unbound.',
    ...USER_FINAL,
  },
});
