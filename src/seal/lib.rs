//! SEAL: encrypts and signs a state.
