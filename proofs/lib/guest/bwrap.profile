# Has the effect of Ubuntu's bwrap-userns-restrict: bubblewrap may do anything, and its children get no capability.
# Linux 6.1 does not mediate userns, mqueue and io_uring, which Ubuntu allows to both.
profile bwrap /usr/bin/bwrap flags=(attach_disconnected, mediate_deleted) {
  capability,
  mount, umount, pivot_root, network, unix, dbus, signal, ptrace,
  /{,**} mrwlk,
  /** pix -> &bwrap//&unpriv_bwrap,
}

profile unpriv_bwrap flags=(attach_disconnected, mediate_deleted) {
  audit deny capability,
  mount, umount, pivot_root, network, unix, dbus, signal, ptrace,
  /{,**} mrwlk,
  /** pix -> &unpriv_bwrap,
}
