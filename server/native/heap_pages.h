// See heap_pages.cc.
#pragma once

// From now on, for the whole process. False: it cannot be had here, and everything stays as it is.
bool UseHugePagesForHeap();

// The server has work: it pays now.
void NoteBusyHeap();

// The kernel gives the process no more of them, whoever asks, and the heap grows in V8's own way again.
void AvoidHugePages();
