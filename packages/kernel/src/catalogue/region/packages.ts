import { entries, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const packagesErrors = entries({
  'region-not-joined': userFinal({
    reason: 'A binding has [region], and the machine is in no region.',
    remedy: 'Run idunn region init or idunn region join, or take [region] out of the binding.',
  }),
  'service-immovable': userFinal({
    reason: 'A binding has [region], and its service cannot move to another machine.',
    remedy: 'Take [region] out of the binding; the service then stays on this machine.',
  }),
  'package-missing': systemRetryable({
    reason: "A package or its build is not in the region's bucket.",
    remedy: 'Deploy the service again on its machine: idunn up SERVICE. Let nothing but Idunn delete from the bucket.',
  }),
  'package-damaged': systemRetryable({
    reason: 'What came from the bucket is not the package that a member signed.',
    remedy: 'Idunn tries again. If that fails too, deploy a new commit, and check who writes to the bucket.',
  }),
  'package-unfit': userRetryable({
    reason: 'This machine lacks something that a service of the region needs.',
    remedy: 'Install or create what is named on this machine; Idunn tries again by itself.',
  }),
  'members-unfit': userRetryable({
    reason: 'Every other machine of the region lacks something that a Compose project needs, so it cannot fail over.',
    remedy:
      'Give another machine what is named. There, idunn setup offers to install Docker. It needs the same ' +
      'architecture, and the same userns-remap in /etc/docker/daemon.json.',
  }),
  'package-not-kept': systemRetryable({
    reason: "A package could not be read or written on this machine's disk.",
    remedy: 'Make room on the disks of the state and fleet directories, and check their permissions.',
  }),
  'binding-conflict': userRetryable({
    reason: 'This machine has a service of its own under the name of a service of the region.',
    remedy: 'Give the local service another name, or remove it and its binding.',
  }),
  'binding-differs': userRetryable({
    reason: "This machine's binding of a service was edited, and is not the one that came with its package.",
    remedy: "Delete the file to get the package's binding, or run idunn up here once this machine runs the service.",
  }),
  'region-key-unusable': systemRetryable({
    reason: "This machine's copy of the region key is missing, damaged, or not the one that sealed the secrets.",
    remedy:
      'Run idunn region rekey on a member without this problem, while this one is up. If this daemon started without a key, repeat idunn region join here.',
  }),
});
