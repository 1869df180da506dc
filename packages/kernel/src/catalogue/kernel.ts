import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const kernelErrors = entries({
  'key-readable-by-others': userFinal({
    reason: 'A private key file can be read by other users.',
    remedy: 'Run chmod 600 on the key file, and replace the key if somebody may have read it.',
  }),
  'key-missing': userFinal({
    reason: 'A key file or its public record is missing.',
    remedy: 'Restore the file from its backup; idunn key create makes the signer of a service that has none.',
  }),
  'key-malformed': userFinal({
    reason: 'A key file or its public record does not have the form of a key.',
    remedy: 'Restore the file from its backup, or move it away and run idunn key create for a new one.',
  }),
  'key-exists': userFinal({
    reason: 'A key already exists, and a key is never overwritten.',
    remedy: 'Use the existing key; idunn key show prints its public key.',
  }),
  'key-wrong-purpose': userFinal({
    reason: 'A key was used for something it was not made for.',
    remedy: 'Name a key of the right purpose in the configuration; idunn key list shows the purpose of each.',
  }),
  'key-not-yet-valid': userRetryable({
    reason: 'A key was used before it became valid.',
    remedy: 'Wait until the key is valid, or check the clock of the machine with the date command.',
  }),
  'key-expired': userFinal({
    reason: 'A key was used after it expired.',
    remedy: 'Run idunn key rotate for the signer of a service, or make a new key; idunn key list shows the keys.',
  }),
  'key-retired': userFinal({
    reason: 'A retired key was used for something new.',
    remedy: 'Use the key that took its place; idunn key list shows which keys are in use.',
  }),
  'envelope-malformed': systemFinal({
    reason: 'A signed message does not have the form that its kind requires.',
    remedy: 'Update the program that sent it, so that it speaks the documented protocol.',
  }),
  'envelope-too-large': systemFinal({
    reason: 'A signed message is larger than its limit.',
    remedy:
      'Make the message shorter in the program that sent it; the limits are in docs/reference/workload-protocol.md.',
  }),
  'envelope-not-signed': userFinal({
    reason: 'A signed message lacks a valid signature of a key that had to sign it.',
    remedy: 'Run idunn inspect on the service and compare the keys that it names with those of the sender.',
  }),
  'envelope-wrong-schema': systemFinal({
    reason: 'A signed message has an unexpected kind or version.',
    remedy: 'Update the program that sent it to the version that matches this one.',
  }),
  'envelope-wrong-issuer': userFinal({
    reason: 'The issuer of a signed message is not the key that signed it.',
    remedy: 'Correct the key of the program that sent it; the issuer is the id of the first signing key.',
  }),
  'envelope-wrong-audience': userFinal({
    reason: 'A signed message is meant for another fleet or machine.',
    remedy: 'Correct the fleet and machine in the configuration of the program that sent it.',
  }),
  'envelope-wrong-subject': userFinal({
    reason: 'A signed message has an unexpected subject.',
    remedy: 'Run idunn up on the service with a new commit, so that its program speaks for its own activation.',
  }),
  'store-locked': userRetryable({
    reason: 'Another process holds the record store.',
    remedy: 'Run idunn status to reach the daemon that holds it, or stop that daemon first.',
  }),
  'store-full': systemRetryable({
    reason: 'The disk of the record store is full.',
    remedy:
      'Free space on the disk of the state directory; nothing was changed, and the same command can be given again. ' +
      'idunn doctor --disk shows what can be freed.',
  }),
  'store-write-failed': systemRetryable({
    reason: 'The record store could not be written.',
    remedy:
      'Check that the state directory is mounted writable and belongs to the user of the daemon, its disk and the kernel log; then restart the daemon.',
  }),
  'store-unreadable': systemFinal({
    reason: 'The record store, or a record in it, cannot be read.',
    remedy:
      'If a newer Idunn wrote it, use that one. If not, stop the daemon and run idunn restore --fleet with a backup.',
  }),
  'store-version-unknown': userFinal({
    reason: 'The record store holds a record of a version that this program does not know.',
    remedy: 'Start the version of Idunn that wrote the store, or a newer one.',
  }),
});
