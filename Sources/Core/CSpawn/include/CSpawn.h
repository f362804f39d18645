#pragma once

#include <spawn.h>

/// Has a program that is started close all descriptors from `first` on. Does nothing where the system has no call for it.
int spawn_closing_from(posix_spawn_file_actions_t *actions, int first);
