import { entries, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from '../entry.ts';

export const packagesErrors = entries({
  'region-not-joined': {
    reason: 'A binding has [region], and the machine is in no region.',
    remedy: 'Run idunn region init or idunn region join, or take [region] out of the binding.',
    ...USER_FINAL,
  },
  'service-immovable': {
    reason: 'A binding has [region], and its service cannot move to another machine.',
    remedy: 'Take [region] out of the binding; the service then stays on this machine.',
    ...USER_FINAL,
  },
  'package-missing': {
    reason: "A package or its build is not in the region's bucket.",
    remedy: 'Deploy the service again on its home: idunn up SERVICE. Let nothing but Idunn delete from the bucket.',
    ...SYSTEM_RETRYABLE,
  },
  'package-damaged': {
    reason: 'What came from the bucket is not the package that a member signed.',
    remedy:
      'Idunn tries again. If that fails too, deploy a new commit on the home, and check who writes to the bucket.',
    ...SYSTEM_RETRYABLE,
  },
  'package-unfit': {
    reason: 'This machine lacks something that a service of the region needs.',
    remedy: 'Install or create what is named on this machine; Idunn tries again by itself.',
    ...USER_RETRYABLE,
  },
  'package-not-kept': {
    reason: "A package could not be read or written on this machine's disk.",
    remedy: 'Make room on the disks of the state and fleet directories, and check their permissions.',
    ...SYSTEM_RETRYABLE,
  },
  'binding-conflict': {
    reason: 'This machine has a service of its own under the name of a service of the region.',
    remedy: 'Give the local service another target name, or remove it and its binding.',
    ...USER_RETRYABLE,
  },
  'binding-differs': {
    reason: "This machine's binding of a service was edited, and is not the one that came with its package.",
    remedy: "Delete the file to get the package's binding, or run idunn up here once this machine is the home.",
    ...USER_RETRYABLE,
  },
  'region-key-unusable': {
    reason: "This machine's copy of the region key is missing, damaged, or not the one that sealed the secrets.",
    remedy: 'Run idunn region rekey on a member. If this daemon started without a key, repeat idunn region join here.',
    ...SYSTEM_RETRYABLE,
  },
});
