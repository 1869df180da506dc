import { entries, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const configurationErrors = entries({
  'configuration-invalid': userFinal({
    reason: 'Configuration files have faults of several kinds.',
    remedy: 'Correct each listed line, then run the command again.',
  }),
  'toml-syntax': userFinal({
    reason: 'A file is not valid TOML.',
    remedy: 'Correct the shown line; run idunn plan to check the file again.',
  }),
  'unknown-field': userFinal({
    reason: 'A file has a field that its schema does not know.',
    remedy:
      'Remove the field or correct its spelling; docs/reference/recipe.md, docs/reference/binding.md and docs/reference/fleet.md list every field.',
  }),
  'missing-field': userFinal({
    reason: 'A file lacks a field that its schema requires.',
    remedy: 'Add the named field to the shown table.',
  }),
  'invalid-value': userFinal({
    reason: 'A field has a value that its schema does not accept.',
    remedy: 'Correct the value of the shown field.',
  }),
  'duplicate-name': userFinal({
    reason: 'Two entries that must differ have the same name.',
    remedy: 'Rename one of the two shown entries.',
  }),
  'undefined-reference': userFinal({
    reason: 'A field names something that the file does not declare.',
    remedy: 'Declare what is named, or correct the name.',
  }),
  'feature-not-yet-supported': userFinal({
    reason: 'The configuration asks for a feature that this version does not act on.',
    remedy: 'Remove the named feature; docs/reference/combinations.md says what works where.',
  }),
  'no-health-contract': userFinal({
    reason: 'The recipe has no health check, so Idunn could never tell that the service is ready.',
    remedy: 'Add a [health] table to the recipe.',
  }),
  'not-admitted': userFinal({
    reason: 'The recipe asks for something that the binding does not allow.',
    remedy: 'Add it to the binding with idunn edit SERVICE, or remove it from the recipe.',
  }),
  'not-requested': userFinal({
    reason: 'The binding sets up data, a port or a route that the recipe does not declare.',
    remedy: 'Declare it in the recipe, or remove it from the binding.',
  }),
  'target-mismatch': userFinal({
    reason: 'The recipe and the binding name different services.',
    remedy: 'Make the binding name the recipe of its own service, or correct the line target = "NAME" in the recipe.',
  }),
  'node-mismatch': userFinal({
    reason: 'The binding places its service on a machine that the fleet does not have.',
    remedy: 'Correct node in the binding, or add that machine with idunn machine add NAME.',
  }),
  'steward-unusable': userFinal({
    reason: 'The binding’s steward is not an account that may freeze deployments.',
    remedy: 'Name the login of an existing account other than root, or take the steward out of the binding.',
  }),
  'steward-store-overlaps': userFinal({
    reason: 'The directory of a steward’s store overlaps one that the steward does not own alone.',
    remedy: 'Give the steward’s store a directory of its own, owned by the steward and apart from all others.',
  }),
  'state-roots-overlap': userFinal({
    reason: 'Two directories that must be apart are the same directory or one is inside the other.',
    remedy: 'Give the service a data directory of its own in its binding.',
  }),
  'configuration-unreadable': userRetryable({
    reason: 'A configuration file or directory cannot be read.',
    remedy: 'Create the file, correct its permissions or save it as UTF-8, then run the command again.',
  }),
  'host-program-missing': userRetryable({
    reason: 'A program that the binding names is not an executable file on this machine.',
    remedy: 'Install the program on the service’s machine, or correct its path in the binding.',
  }),
  'port-taken': userRetryable({
    reason: 'Another program is listening on the route’s port.',
    remedy: 'End that program, or name another port under [route] of the binding.',
  }),
  'port-forbidden': userRetryable({
    reason: 'Idunn’s user may not listen on the port of the route, or the firewall closes a port of a take-over.',
    remedy:
      'Run idunn setup, which allows the port to every user through sudo (sysctl ' +
      'net.ipv4.ip_unprivileged_port_start=PORT), or name a port from 1024 on under [route] of the binding.',
  }),
  'end-not-provable': userRetryable({
    reason: 'Nothing on this machine would prove that every process of the program has ended.',
    remedy:
      'Run the daemon in a control group that is delegated to it (systemd: Delegate=yes), and start an agent by its ' +
      'install command. Or, if the program never starts another process, write single_process = true under ' +
      '[workload] of its binding.',
  }),
  'host-directory-unreadable': systemRetryable({
    reason: 'A directory of the host that planning must compare could not be read.',
    remedy: 'Correct the permissions of the directory, or choose another one in the binding.',
  }),
  'state-root-untrusted': userRetryable({
    reason: 'A user other than root could replace the data directory of a service that runs as its own user.',
    remedy:
      'Move the state below directories that belong to root and are writable only by root, such as /srv or ' +
      '/var/lib, and name it in the binding.',
  }),
  'fleet-untrusted': userRetryable({
    reason: 'A file or directory of the fleet belongs to another user, or another user may write it.',
    remedy:
      'Run Idunn as the user whose fleet it is. If it is yours, check what the files say, then give the named path to yourself or root (chown) and close it to others (chmod go-w).',
  }),
  'secret-unusable': userRetryable({
    reason: 'A secret file that the binding names is missing or a link, or another user can read or replace it.',
    remedy: 'Create the secret file in a directory that no other user may write, and run chmod 600 on it.',
  }),
  'signer-missing': userRetryable({
    reason: 'The service has no signing key on this machine.',
    remedy: 'Run idunn key create SERVICE; if it has an unusable key, fix the cause in the message.',
  }),
});
