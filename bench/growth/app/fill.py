"""Writes COUNT different files of 1,500 bytes below DIRECTORY, so many in each folder."""

import os
import sys

directory, count, in_folder = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
for number in range(count):
    folder = number // in_folder
    place = os.path.join(directory, str(folder // 100), str(folder % 100))
    os.makedirs(place, exist_ok=True)
    with open(os.path.join(place, f"{number}.txt"), "w") as file:
        file.write(f"{number}\n".ljust(1500, "x"))
