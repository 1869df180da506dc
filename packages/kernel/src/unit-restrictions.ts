/** The lines that the systemd units of a daemon and of a root agent share. */
export const unitRestrictions = (manager: 'system' | 'user'): readonly string[] => [
  '# Every service and build step inherits these. Add no mount namespace, such as PrivateTmp or ProtectSystem.',
  'UMask=0022',
  'NoNewPrivileges=yes',
  'LockPersonality=yes',
  'RestrictRealtime=yes',
  'SystemCallFilter=~@clock @cpu-emulation @module @obsolete @raw-io @reboot @swap',
  'SystemCallErrorNumber=EPERM',
  ...(manager === 'system'
    ? [
        'CapabilityBoundingSet=~CAP_SYS_MODULE CAP_SYS_BOOT CAP_SYS_TIME CAP_SYS_RAWIO CAP_SYS_PACCT CAP_SYSLOG',
        'CapabilityBoundingSet=~CAP_MAC_ADMIN CAP_MAC_OVERRIDE CAP_AUDIT_CONTROL CAP_WAKE_ALARM',
      ]
    : []),
];
