# The simulated world with its faults, and a cluster of real nodes on top.
quern_library(simworld sim/world sim/faults DEPS io)
quern_library(sim sim EXCEPT world faults DEPS simworld node)
