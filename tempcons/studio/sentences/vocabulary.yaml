# The words that the parser of texts knows (docs/words.md). Effects and shades are in effects/effects.yaml.

# Each entry is named by a phrase that asks for it. edit: its name in a run; without one, a run takes the phrase as a
# prompt or an effect. filter: what shows it at once. opposite: the entry for its negation; without one, it is reversed.
# Entries of one group replace each other.
entries:
  glasses:
    {edit: eyeglasses, filter: glasses, opposite: glasses off, group: glasses,
     phrases: [eyeglasses, reading glasses, black glasses, spectacles, specs, eyewear, bespectacled, frames, bifocals]}
  sunglasses:
    {edit: sunglasses, filter: sunglasses, opposite: glasses off, group: glasses,
     phrases: [shades, sunnies, sunglass, aviators, aviator glasses, ray bans, dark glasses, tinted glasses, dark lenses]}
  round glasses:
    {filter: round_glasses, opposite: glasses off, group: glasses,
     phrases: [round eyeglasses, round spectacles, round specs, round frames, circular glasses, circle glasses]}
  square glasses:
    {filter: square_glasses, opposite: glasses off, group: glasses,
     phrases: [square eyeglasses, square spectacles, square specs, square frames, rectangular glasses]}
  narrow glasses: {filter: narrow_glasses, opposite: glasses off, group: glasses, phrases: [narrow eyeglasses, narrow frames]}
  glasses off: {edit: glasses_off, opposite: glasses}
  beard: {edit: beard, filter: beard, opposite: beard off, group: beard, phrases: [full beard, beards, bearded, facial hair]}
  goatee: {filter: goatee, opposite: beard off, group: beard, phrases: [goatee beard, chin beard]}
  moustache: {filter: moustache, opposite: beard off, group: beard, phrases: [mustache, mustached, moustached, stache, tache]}
  stubble:
    {filter: stubble, opposite: beard off, group: beard,
     phrases: [unshaven, stubbly, scruff, stubble beard, beard stubble, 5 o'clock shadow, 5 oclock shadow, 3 day beard]}
  beard off: {edit: beard_off, opposite: beard, phrases: [clean shaven, shaven, beardless]}
  smile:
    {edit: smile, filter: smile, group: mood,
     phrases: [smiles, smiling, smiley, grin, grinning, smirk, happy, happier, happiness, cheerful, cheer, joyful, joy, laugh,
               laughing, friendly, friendlier, beaming, glad, delighted]}
  angry: {edit: angry, group: mood, phrases: [angrier, anger, mad, furious, annoyed, grumpy, pissed, rage, enraged, scowl, scowling]}
  surprised: {edit: surprised, group: mood, phrases: [surprise, shock, shocked, astonished, amazed, stunned, startled]}
  sad: {filter: sad, group: mood, phrases: [sadness, frown, frowning, upset, depressed, miserable, gloomy, crying, cry, melancholy]}
  older: {edit: older, filter: older, opposite: younger, group: age, phrases: [old, age, aged, aging, ageing, elderly, senior, ancient, mature]}
  wrinkles: {edit: older, filter: older, opposite: smooth skin, phrases: [wrinkle, wrinkled, wrinkly, fine lines, crow's feet]}
  younger: {edit: younger, opposite: older, group: age, phrases: [young, youthful, youth, de age, de aged, de aging, facelift, rejuvenate]}
  feminine: {edit: feminine, opposite: masculine, group: gender, phrases: [female, feminize, feminise, womanly, girly]}
  masculine: {edit: masculine, opposite: feminine, group: gender, phrases: [male, manly, manlier, masculinize, macho]}
  cartoon: {edit: nada_pixar, group: style, phrases: [pixar, cartoonish, cartoony, cartoonify, toon, toonify, animated, disney]}
  sketch: {edit: nada_sketch, group: style, phrases: [pencil sketch, pencil drawing, pencil, drawing, sketched, hand drawn]}
  princess: {edit: nada_disney_princess, group: style, phrases: [disney princess, cartoon princess]}
  elf: {edit: nada_elf, group: style, phrases: [elven, elvish, elfish, elf ears]}
  zombie: {edit: nada_zombie, group: style, phrases: [zombies, zombify, zombified, undead, walking dead]}
  smooth skin:
    {filter: smooth,
     phrases: [smoother, smoothen, smoothing, skin smoothing, soft skin, softer skin, soften skin, clear skin, clearer skin,
               clean skin, flawless skin, perfect skin, retouch skin, retouch, airbrush, airbrush skin, beauty, beautify]}
  blemishes: {opposite: smooth skin, phrases: [blemish, acne, pimples, pimple, spots, zits, pores, imperfections]}
  tan: {filter: tan, phrases: [tan skin, tanner, sun kissed, sun kissed skin, bronzed, bronzed skin, bronze skin]}
  freckles: {filter: freckles, phrases: [freckle, freckly]}
  blush: {filter: blush, phrases: [blusher, blushing, flushed, flushed cheeks, blushing cheeks]}
  eye make-up: {filter: eye_makeup, phrases: [mascara, smoky eye, smokey eye, smoky eye makeup, smokey eye makeup, winged liner]}
  make-up: {filter: makeup, phrases: [cosmetics, makeover]}
  heavy make-up: {filter: heavy_makeup, phrases: [glam, glam makeup, dramatic makeup]}
  thick eyebrows:
    {filter: brows,
     phrases: [bushier eyebrows, bushier brows, fuller eyebrows, fuller brows, thicken eyebrows, thicken brows, big eyebrows,
               bigger eyebrows, heavy eyebrows, strong eyebrows, darker eyebrows, dark eyebrows]}
  closed eyes: {filter: closed_eyes, phrases: [asleep, sleeping, closing eyes]}
  chubby: {filter: chubby, group: weight, phrases: [overweight, obese, heavier, plumper, fatten, rounder, fuller cheeks, puffy cheeks]}
  slim: {filter: slim, group: weight, phrases: [skinnier, slender, lean, leaner, narrower, slimming]}

# What can't be made: why, with any remedies after semicolons, and the words that ask for it.
impossible:
  no edit reaches that far beyond the head: mohawk mohican ponytail pigtails horns antlers wings
  the generator renders no drawings on the skin; paint them on a keyframe, or see tempcons paint: tattoo tattoos facepaint
  only the head is edited: >-
    background backdrop clothes clothing outfit shirt tshirt hoodie sweater suit tuxedo dress jacket coat tie necklace body muscles
    muscular taller hands sky voice audio music subtitles watermark logo
# Styles that have no edit.
styles: >-
  anime manga ghibli comic comics painting painted watercolor watercolour impressionist gogh picasso monet cyberpunk steampunk
  claymation lego simpsons pixelated pixel caricature statue sepia monochrome grayscale greyscale noir vaporwave popart

# Factors on the strength. A size counts only next to a known edit: "a big nose" is a prompt.
degrees:
  0.5: slightly somewhat subtly subtle slight faint lightly mildly kinda
  1.5: very much really super extremely way heavily
sizes:
  0.5: light thin thinner sparse small smaller little tiny soft gentle trim few minimal
  1.5: big bigger huge massive broad wide wider bushy bushier thick thicker fuller dense heavy strong stronger deep

words:
  # What a clause does.
  add: add adding put putting give giving make making turn dye dyed change changing touch touching alter altering apply grow
  remove: remove removing removal delete erase eliminate lose ditch drop hide wipe shave shaving
  removed: "off gone removed erased deleted none"  # these may follow their object
  negation: "no not never without stop neither minus"
  keep: keep keeping leave leaving preserve preserving maintain retain
  kept: stay stays unchanged untouched
  replace: replace swap switch exchange trade substitute change turn convert transform from
  conjunction: ", and but or nor with wearing then plus while"
  possessive: the my his her their those that these this
  # After "remove the glasses and", these are removed too; "a beard" and "smile" are added.
  thing: glasses eyeglasses sunglasses beard moustache mustache goatee stubble hat makeup lipstick freckles wrinkles blemishes acne
  # Words that add nothing to a request. A prompt keeps its articles and subjects.
  filler: >-
    please pls plz thanks thank thx hi hello hey ok okay yes yeah so too any some pair set of from to into for by as at in on onto out
    up down over around across all both also just only maybe now well again back instead like kind sort bit can can't could would will
    should must might may shall let let's lets try need needs want wants wanna i i'd i'm i've im id me my myself you your u we us our
    he he's hes his him she she's shes her hers they their them it its this that these those the there here what how if when who
    why is are was were be been being am do does did has have had having get gets got getting go goes take taking look looks looked
    appear appears seem wear wears see show use create generate render draw edit become becomes love wish possible able help
    color colour colored coloured shade expression effect filter version type character rim rims rimmed framed nada
  article: a an one it's looking
  subject: >-
    person person's people man man's woman woman's guy guy's girl girl's boy boy's lady dude subject face face's video clip photo
    picture image portrait selfie
  # Habits from the prompts of image models. They are never sent to the generator.
  noise: >-
    photorealistic photoreal realistic hyperrealistic hyper ultra realism lifelike 4k 8k 16k 1080p hd uhd hdr highres res resolution
    highly high best top quality detailed detail details intricate masterpiece sharp focus cinematic lighting studio professional dslr
    raw bokeh depth field film grain 35mm 50mm 85mm lens octane unreal engine trending artstation award winning digital concept art
    photograph photography headshot closeup shot beautiful stunning gorgeous natural naturally nice cool perfect
    symmetrical symmetric expressive texture textured visible shiny flowing glowing lovely amazing viewer camera 1girl 1boy solo
  # Next to a known edit, other words are a prompt only if they describe a part or name a feature.
  part: >-
    hair eyes lips skin nose ears mouth teeth tongue chin jaw jawline cheeks cheekbones forehead eyebrows brows lashes eyelashes
    head complexion neck
  feature: >-
    bald balding hairless bangs fringe curls braids afro dreadlocks dreads wig haircut hairstyle hairline bob bun mullet buzz sideburns
    hat cap beanie hood helmet headscarf hijab turban crown headband earring earrings piercing scar dimples wink winking pale
    tired scared afraid disgusted confused
  hairstyle: long longer short shorter straight wavy curly curlier spiky messy frizzy
  # Typing errors are corrected towards these, the entries' names, the effects and the shades; the others are no errors.
  correctable: remove without instead replace change slightly years curly shave smiling young happy pixar bearded spectacles shades
  other: >-
    ace bear blend blind block board bond boulder brow bush busy certain changed changes cheek closer curtain feminist fully gay hairy
    line makes whiten pin prices prince pump rogue roses sailing save shadows shout sibling smoke special spectacular think tin win year yours

# The known edits to offer for a raw prompt with one of these words. For other prompts, the spelling decides.
nearest:
  blond hair, red hair, grey hair: hair bald balding bangs fringe curls curly braids afro dreadlocks wig haircut hairstyle bob bun
  beard, goatee, stubble: sideburns mullet
  smile, red lipstick, surprised: mouth teeth lips tongue dimples
  blue eyes, closed eyes, eye make-up: eyes lashes eyelashes wink winking
  thick eyebrows, angry, eye make-up: eyebrows brows
  tan, smooth skin, freckles: skin complexion pale scar
  slim, chubby, masculine: nose chin jaw jawline cheeks cheekbones neck
  sad, angry, surprised: tired scared afraid disgusted confused
  younger, smooth skin, chubby: child kid baby teen teenager
  glasses, sunglasses, make-up: hat cap beanie helmet crown earring earrings piercing

# A word after "turn him into a" or "make her look like a", and what that asks for.
roles:
  feminine: woman girl lady
  masculine: man guy boy
  younger: child kid baby teen teenager toddler
  older: grandpa grandma grandfather grandmother granny pensioner

numbers: {two: 2, three: 3, five: 5, ten: 10, fifteen: 15, twenty: 20, thirty: 30, forty: 40, fifty: 50, sixty: 60, seventy: 70,
          eighty: 80, ninety: 90, twenties: 20s, thirties: 30s, forties: 40s, fifties: 50s, sixties: 60s, seventies: 70s, eighties: 80s}

# Regular expressions for parts of a text that ask for nothing; the first group is ignored, and named.
asides:
  - '(negative(?: prompt)?:.*|<[^>]*>|--(?!no\b)\w+(?: [\d.:]+)?)'  # settings of image models
  - '\b(?:the|this|that|my|our) ((?:(?:old|young|bearded|smiling|happy|sad|angry|blonde?|bald|fat|female|male) )+)(?=(?:man|woman|guy|girl|boy|lady|person|dad|mom|mum|friend|speaker)\b)'
  - '\bthe (?:man|woman|guy|girl|person) ((?:with|in|wearing) (?:the (?:\w+ (?=hair|shirt|dress))?\w+|glasses(?= \w)))'
  - '\b(?:dye|change|make|turn|colou?r) (?:his|her|my|the) (long|short|curly|straight|wavy)(?= (?:\w+ )?hair \w)'
  - '\b(?:his|the|my) (old)(?= (?:sun)?glasses| beard)'
  - '\b((?:on|across|around|over|under) (?:the|his|her|my) (?:nose|cheeks|chin|eyes|forehead|head|upper lip)(?: and (?:nose|cheeks))?)'
  - '\b(happy birthday|old (?:photo|video|clip)|(?:as|for) a surprise)\b'

# Idioms and spellings, as regular expressions of whole words, and the plain words for them. They apply in this order.
idioms:
  make up|made up: makeup
  blonde: blond
  facial(?! hair): face
  gr[ae]y(ing|ish)?|salt (and|n) pepper: grey
  (?<!hair )(?<!eyes )(?<!beard )black and white(?! hair| beard): monochrome
  black and white: black-and-white
  off white: off-white
  (red|blond|brown|black|grey|white)(dish|ish|der|er|en): \1
  darker|darken: dark
  bleach(ed)?(?= \w* ?hair(?! blond))|lighte(r|n)(?= (his |her |my |the )?hair)|(?<=hair )lighter: blond
  red ?head(ed)?: red hair
  haired|hairs|hair ?colou?r: hair
  eyed|iris(es)?|eye ?colou?r|(colou?red )?contact(s| lenses)|eye(?! (shadow|liner|makeup|glasses|wear)): eyes
  lip (stick|gloss|colou?r|tint)|lipgloss: lipstick
  lip: lips
  eyebrow|eye brows?: eyebrows
  (hair|face|close|pop|t) (style|paint|up|art|shirt): \1\2
  (dye|colou?r) (it|him|her|me)(?= \w+( ,|$)): dye hair
  (do|does|did|should|would|is|are|must)n'?t|won't: not
  w / o|sans: without
  w /: with
  (thanks?( you)?) (a lot|(very|so) much)|(really|very much)(?= (want|like|love|need|appreciate))|why not|(do )?not forget|not mind|no worries: please
  (but )?(not|nothing) too (much|strong|big|crazy|heavy|extreme)|(do )?not overdo it: ", slightly"
  (a )?(little |tiny )?(bit|tad)|a little(?! (boy|girl|kid))|a (touch|hint) of|a touch(?= \w+er): slightly
  a lot|lots|tons|loads|a ton: much
  (?<=looks )too|(?<=is )too|(?<='s )too|not (so|as)|reduce|fewer|tone down: less
  no (longer|more|need for): "no"
  (get |getting )?rid of|take (away|out)|(edit|clear|smooth) (out|away|up)(?= (the |his |her |my )?(wrinkles|blemishes|acne|glasses))|hate|not like: remove
  (smooth|fix|clear|cover)(?= (the |his |her |my )?(wrinkles|blemishes|acne|pimples)): remove
  take ((\w+ ){1,3})(away|out): remove \1
  (go|goes) away|(has|have|needs?|got) to go(?! \w)|(must|should) go(?! \w)|disappear|vanish: gone
  shaved? (off )?((his|her|my|the) )?(head|hair)( off)?: make bald
  (clean|close) shaved?: clean shaven
  shaved: shave
  (that |the |his |her )?frown upside down: smile
  (?<=pissed) off|(?<=show) off: ""
  (lose|drop|lost)( \w+){0,2} (weight|pounds|kilos|kg|lbs): make slim
  (gain|gained|put on|add)( \w+){0,2} (weight|pounds|kilos|kg|lbs): make chubby
  (less|not) serious: smile
  serious|neutral|straight face|poker face: no smile
  (\d+ )?(fe)?male to (fe)?male: \3male
  as (it is|is|they are)|the same|alone: unchanged
  instead of|rather than|in place of: instead-of
